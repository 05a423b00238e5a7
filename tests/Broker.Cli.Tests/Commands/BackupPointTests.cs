using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands;

[Trait("Tier", "Default")]
public sealed class BackupPointTests(CliFixture cli) : IDisposable
{
    private readonly string _store = Directory.CreateTempSubdirectory("points-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_store, recursive: true);

    [Fact]
    public async Task A_point_on_demand_has_the_latest_records_and_is_pinned()
    {
        TestClusterOptions options = new() { Brokers = 3 };
        options.Settings["remote.storage.url"] = $"file://{_store}";
        options.Settings["backup.interval.ms"] = "3600000";
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        (await RunAsync("topic create orders -p 1")).Success();
        (await cli.PipeAsync("a\nb\n", ["produce", "orders", "-b", cluster.BootstrapServers])).Success();

        long number = (long)(await RunAsync("backup create --format json")).Json()["number"]!;

        (await RunAsync("topic delete orders")).Success();
        (await RunAsync($"topic restore orders --point {number} --yes")).Success();
        Assert.Equal("a\nb\n", (await RunAsync("consume orders --from beginning --until-end")).Success());
        Assert.Equal([number], await PinnedAsync());
        (await RunAsync($"backup unpin --point {number}")).Success();
        Assert.Empty(await PinnedAsync());
        Assert.Contains("is not pinned", (await RunAsync($"backup unpin --point {number}")).Error);

        CliResult missing = await RunAsync("backup list --point 999");
        Assert.Equal(1, missing.Code);
        Assert.Contains("WRITTEN", missing.Output);
        Assert.Contains("missing or corrupt", missing.Error);

        Task<CliResult> RunAsync(string line) => cli.RunAsync([.. line.Split(' '), "-b", cluster.BootstrapServers]);

        async Task<IEnumerable<long>> PinnedAsync() =>
            from JsonNode point in (await RunAsync("backup list --format json")).Json()["points"]!.AsArray()
            where (bool)point["isPinned"]!
            select (long)point["number"]!;
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_point_on_demand_waits_for_a_leaderless_partition_and_not_for_the_interval()
    {
        TestClusterOptions options = new() { Brokers = 3 };
        options.Settings["remote.storage.url"] = $"file://{_store}";
        options.Settings["backup.interval.ms"] = "3600000";
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await cluster.CreateTopicAsync("lonely", new TopicSettings { Partitions = 1, ReplicationFactor = 1 }, Token);
        (await CreateAsync("2m")).Success();
        TestBroker holder = await cluster.WaitForLeaderAsync("lonely", 0, Token);
        await holder.KillAsync();

        CliResult refused = await CreateAsync("15s");
        Assert.Equal(1, refused.Code);
        Assert.Contains("the latest point is partial", refused.Error);

        Task<CliResult> waiting = CreateAsync("2m");
        holder.Start();
        Assert.Empty((await waiting).Json()["carriedPartitions"]!.AsArray());

        Task<CliResult> CreateAsync(string timeout) => cli.RunAsync(
            ["backup", "create", "--timeout", timeout, "--format", "json", "-b", cluster.BootstrapServers]);
    }

    [Theory]
    [InlineData("backup create", 1, "remote.storage.url")]
    [InlineData("backup list", 1, "remote.storage.url")]
    [InlineData("backup list --set broker.id=1", 2, "either the cluster")]
    public async Task A_request_that_cannot_work_names_its_cause(string line, int code, string cause)
    {
        CliResult result = await cli.RunAsync([.. line.Split(' '), "-b", cli.Cluster.BootstrapServers]);

        Assert.Equal(code, result.Code);
        Assert.Contains(cause, result.Error);
    }
}
