using System.Text.Json.Nodes;
using Broker.Chaos.Harness.Production;
using Broker.Protocol.Admin.Tracing;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

internal static class TraceScenarios
{
    public static async Task TracesAsync(AdminScenario run)
    {
        string name = run.Name;
        await run.Root.Queues.CreateAsync(name, new() { Partitions = 1 }, AdminScenario.Token);
        await run.HttpAsync(
            $"POST topics/{name}/records", new { records = new[] { new { key = "order-7", value = "a" } } },
            Topic(name, Write));
        Grant[] grants = [Topic(name, Read), Group(name, Describe)];

        Assert.Contains($"queue '{name}': waiting", await run.CliAsync("trace order-7", grants));
        List<TracedRecord> found = [];
        for (TracePage? page = null; page is not { Next: null }; found.AddRange(page.Matches))
            page = await run.RunAsync(TraceOperations.Trace, new("order-7", 0, Cursor: page?.Next), grants[0]);
        Assert.Empty(Assert.Single(found).Groups);
        JsonNode first = await run.HttpAsync("GET trace?value=order-7", null, grants);
        Assert.Equal(1, (int)first["partitions"]!);
    }
}
