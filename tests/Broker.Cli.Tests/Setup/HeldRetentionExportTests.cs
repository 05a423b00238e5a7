using Broker.Client;
using Broker.Testing;
using Broker.Workflows.Setup;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Setup;

/// <summary>An export keeps as much in another cluster as in its own.</summary>
[Trait("Tier", "Default")]
public sealed class HeldRetentionExportTests
{
    private const string Topics = "topics: [{name: shop.orders}, {name: shop.short, configs: {retention.ms: 1h}}]";

    [Theory]
    [InlineData("log.retention.ms", "-1", "-1", "")]
    [InlineData("log.retention.hours", "720", "2592000000", "")]
    [InlineData("log.retention.ms", "-1", "-1", "shop.")]
    [InlineData("log.retention.hours", "1", "604800000", "")]
    [InlineData("log.retention.hours", "1", "604800000", "shop.")]
    public async Task A_longer_retention_of_the_files_is_exported(string key, string value, string kept, string prefix)
    {
        await using TestCluster source = await StartAsync(new() { [key] = value });
        await using BrokerClient client = await source.ConnectAsync(Token);
        await client.ApplyAsync(Topics);

        string file = await client.ExportAsync(new(prefix == "" ? [] : [prefix], []));

        Assert.Equal($"{kept} 3600000", await RetentionsInNewClusterAsync(file));
        if (prefix == "")
            Assert.Empty((await client.PlanAsync(file, Pruning)).Changes);
    }

    [Fact]
    public async Task A_retention_that_no_file_has_is_exported()
    {
        await using TestCluster source = await StartAsync([]);
        await using BrokerClient client = await source.ConnectAsync(Token);
        await client.ApplyAsync(Topics);
        SetupPlan hold = await client.PlanAsync(
            "cluster: {configs: {inherited.settings: 'log.retention.ms=-1;transactional.id.expiration.ms=999999999'}}");
        Assert.True(await hold.ApplyAsync());

        SetupExport export = await SetupExport.ReadAsync(client, SetupScope.Everything, Token);
        string file = await client.ExportAsync();

        Assert.Equal("-1 3600000", await RetentionsInNewClusterAsync(file));
        Assert.Contains("transactional.id.expiration.ms", file + string.Join(' ', export.Notes));
        Assert.Empty((await client.PlanAsync(file, Pruning)).Changes);
    }

    [Fact]
    public async Task A_retention_that_only_one_broker_has_is_exported()
    {
        TestClusterOptions options = new()
        {
            Brokers = 3,
            BrokerSettings = id => new Dictionary<string, string> { ["log.retention.ms"] = id == 2 ? "-1" : "9000000" },
        };
        await using TestCluster source = await TestCluster.StartAsync(options, Token);
        await using BrokerClient client = await source.ConnectAsync(Token);

        Assert.Contains("log.retention.ms: -1", await client.ExportAsync());
    }

    private static Task<TestCluster> StartAsync(Dictionary<string, string> settings) =>
        TestCluster.StartAsync(new TestClusterOptions { Brokers = 1, Settings = settings }, Token);

    private static async Task<string> RetentionsInNewClusterAsync(string file)
    {
        await using TestCluster target = await StartAsync([]);
        await using BrokerClient client = await target.ConnectAsync(Token);
        await client.ApplyAsync(file);
        var topics = await new ClusterState(client, null, Token).ReadAsync(ResourceKinds.Topics);
        return string.Join(' ', topics.OrderBy(each => each.Name).Select(each => each.Effective("retention.ms")));
    }
}
