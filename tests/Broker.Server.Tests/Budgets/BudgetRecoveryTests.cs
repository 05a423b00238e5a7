using Broker.Client;
using Broker.Client.Administration;
using Broker.Interop.Tests.Cluster;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Partitions;
using Broker.Server.Tests.Timing;
using Broker.Testing;
using Xunit;
using static Broker.Server.Tests.Budgets.BudgetCluster;

namespace Broker.Server.Tests.Budgets;

/// <summary>A full budget is freed by itself or by a dynamic config, without a restart.</summary>
[Trait("Tier", "Default")]
public sealed class BudgetRecoveryTests
{
    private const string Topic = "state";

    private static readonly string[] QuickCleaner = ["log.cleaner.backoff.ms=50", "log.retention.check.interval.ms=50"];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Aborts_beyond_their_budget_are_neither_refused_nor_shown_before_or_after_compaction()
    {
        await using TestCluster cluster =
            await StartAsync(1, [.. QuickCleaner, "budget.aborted.transactions.bytes=1000"]);
        await using BrokerClient client = await CreateTopicAsync(cluster, new() { ["retention.ms"] = "-1" });
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "app" });
        string[] committed = ["5", "35", "65"];
        foreach (string key in Enumerable.Range(0, PartitionBudget.GuaranteedAborted + 10).Select(i => $"{i}"))
            await producer.TransactAsync(Topic, key, commit: committed.Contains(key));

        Assert.Equal(committed, await ReadAsync(client, Isolation.ReadCommitted));
        Assert.InRange(Used(), 1, (PartitionBudget.GuaranteedAborted - 1) * PartitionBudget.AbortedBytes);
        await cluster[1].StopAsync();
        await cluster[1].RestartAsync(Token);
        Assert.Equal(committed, await ReadAsync(client, Isolation.ReadCommitted));

        Dictionary<string, string?> configs =
            new() { ["cleanup.policy"] = "compact", ["max.compaction.lag.ms"] = "50" };
        await client.Configs.AlterAsync(ConfigResourceType.Topic, Topic, configs, token: Token);
        await Eventually.HoldsAsync(() => Used() == 0);
        Assert.Equal(committed, await ReadAsync(client, Isolation.ReadUncommitted));

        long Used() => cluster[1].Node.Budgets!.AbortedTransactions.Used;
    }

    [Fact]
    public async Task Compacted_aborts_are_freed()
    {
        await using TestCluster cluster = await StartAsync(1, QuickCleaner);
        await using BrokerClient client =
            await CreateTopicAsync(cluster, new() { ["cleanup.policy"] = "compact", ["max.compaction.lag.ms"] = "50" });
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "app" });
        await producer.TransactAsync(Topic, "aborted", commit: false);
        await producer.TransactAsync(Topic, "committed", commit: true);
        while (await ReadAsync(client, Isolation.ReadUncommitted) is not ["committed"])
            await Task.Delay(20, Token);

        await Eventually.HoldsAsync(() => cluster[1].Node.Budgets!.AbortedTransactions.Used == 0);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public Task A_lower_offset_retention_frees_the_groups() =>
        A_dynamic_config_frees_a_full_budget(StateKind.Offsets, "groups", "offsets.retention.minutes", "1");

    /// <summary>The first retention check comes after the test's deadline, so the change itself must apply.</summary>
    [Theory]
    [InlineData(StateKind.Offsets, "groups", "budget.groups.bytes", "-1")]
    [InlineData(StateKind.Producers, "producers", "producer.id.expiration.ms", "1")]
    [InlineData(StateKind.TransactionalIds, "transactional.ids", "transactional.id.expiration.ms", "1")]
    public async Task A_dynamic_config_frees_a_full_budget(StateKind kind, string budget, string key, string value)
    {
        var clock = new JumpingClock(TimeProvider.System);
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions
            {
                Brokers = 1,
                Settings = { [$"budget.{budget}.bytes"] = "10000", ["log.retention.check.interval.ms"] = "100000" },
                ConfigureEnvironment = (_, environment) => environment with { Time = clock },
            },
            Token);
        StateFlood flood = await PrepareAsync(cluster);
        await flood.FillAsync(20, kind);
        if (key == "offsets.retention.minutes")
            clock.DaysAhead = 1;

        await SetAsync(cluster, key, value);

        await Eventually.HoldsAsync(() => !cluster[1].Node.Budgets!.All.Any(each => each.IsNearlyFull));
        Assert.Equal(ErrorCode.None, await flood.AddAsync(kind));
    }

    private static async Task SetAsync(TestCluster cluster, string key, string value)
    {
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.BrokerConfigs.AlterAsync(null, new Dictionary<string, string?> { [key] = value }, [], Token);
    }

    private static async Task<BrokerClient> CreateTopicAsync(TestCluster cluster, Dictionary<string, string?> configs)
    {
        await cluster.CreateTopicAsync(Topic, new TopicSettings { Partitions = 1, Configs = configs }, Token);
        return await cluster.ConnectAsync(Token);
    }

    private static async Task<string[]> ReadAsync(BrokerClient client, Isolation isolation)
    {
        TopicPartition[] partitions = [new(Topic, 0)];
        var ends = await client.Partitions.ListOffsetsAsync(
            partitions, StartPosition.Latest, Isolation.ReadUncommitted, Token);
        await using var consumer = client.CreateConsumer<string, string>(new() { Isolation = isolation });
        await consumer.AssignAsync(partitions, Token);
        return await consumer.ReadUntilAsync(ends, Token).Select(record => record.Value!).ToArrayAsync(Token);
    }
}
