using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Protections;

/// <summary><c>broker protection list</c></summary>
internal sealed class ListProtectionsCommand()
    : ResultCommand("list", "List the protected names and prefixes")
{
    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        IReadOnlyList<ProtectionStatus> all = await client.Protections.ListAsync(token);
        JsonArray json = all.Select(each => new JsonObject
        {
            ["name"] = each.Protection.Name,
            ["prefixed"] = each.Protection.IsPrefix,
            ["topics"] = each.Topics,
        }).ToJson();
        return new(json, new TextTable(
            ["NAME", "MATCH", "TOPICS"],
            all.Select(string[] (each) =>
                [each.Protection.Name, each.Protection.IsPrefix ? "prefix" : "exact", $"{each.Topics}"])));
    }
}
