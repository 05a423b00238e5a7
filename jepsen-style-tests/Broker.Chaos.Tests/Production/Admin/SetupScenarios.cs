using Broker.Chaos.Harness.Production;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

internal static class SetupScenarios
{
    public static async Task SetupFilesAsync(AdminScenario run)
    {
        string name = run.Name;
        Grant reads = Topic($"{name}*", Describe, DescribeConfigs);
        await (run with { Input = $"topics: [{{name: {name}, partitions: 2}}]" })
            .CliAsync("apply - --yes", reads, Topic(name, Create));
        await run.ExpectTopicAsync(name, 2);
        Assert.Contains("partitions: 2", await run.CliAsync($"export --prefix {name}", reads));
        await (run with { Input = "topics: []" })
            .CliAsync($"apply - --yes --prune --prefix {name}", reads, Topic(name, Delete));
        await run.ExpectTopicAsync(name, null);
    }
}
