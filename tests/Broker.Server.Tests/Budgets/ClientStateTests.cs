using Broker.Client;
using Broker.Client.Health;
using Broker.Interop.Tests.Cluster;
using Broker.Protocol;
using Broker.Server.Tests.Node;
using Broker.Server.Tests.Timing;
using Broker.Testing;
using Xunit;
using static Broker.Server.Tests.Budgets.BudgetCluster;

namespace Broker.Server.Tests.Budgets;

[Trait("Tier", "Default")]
public sealed class ClientStateTests
{
    private const int Pipelined = 20;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(StateKind.ShareMembers, "members", 50_000, 25)]
    [InlineData(StateKind.TransactionalIds, "transactional.ids", 10_000, 26)]
    [InlineData(StateKind.GroupConfigs, "metadata", 20_000, 16)]
    [InlineData(StateKind.Quotas, "access", 10_000, 9)]
    [InlineData(StateKind.Offsets, "total", 300_000, 330)]
    public Task The_other_stored_kinds_are_limited_alike(StateKind kind, string budget, int bytes, int most) =>
        A_full_budget_refuses_only_new_entries_and_a_restart_changes_nothing(kind, budget, bytes, most);

    /// <param name="most">How many entries the budget holds if each is counted at the least that it needs.</param>
    [Theory]
    [InlineData(StateKind.Offsets, "groups", 20_000, 25)]
    [InlineData(StateKind.ConsumerMembers, "members", 50_000, 25)]
    [InlineData(StateKind.Producers, "producers", 10_000, 32)]
    [InlineData(StateKind.Topics, "replicas", 164_000, 8)]
    public async Task A_full_budget_refuses_only_new_entries_and_a_restart_changes_nothing(
        StateKind kind, string budget, int bytes, int most)
    {
        await using TestCluster cluster = await StartAsync(budget, bytes);
        StateFlood flood = await PrepareAsync(cluster);
        Assert.Equal(ErrorCode.None, await flood.UseAsync(kind, 0));

        Assert.InRange(await flood.FillAsync(Pipelined, kind), 1, most);
        Assert.Equal(ErrorCode.None, await flood.UseAsync(kind, 1));
        await UntilWarningAsync(cluster, isShown: true);
        long used = Used();

        await cluster[1].KillAsync();
        await cluster[1].RestartAsync(Token);

        // The last entries count once they are committed again.
        await Eventually.HoldsAsync(() => Used() >= used);
        Assert.Equal(ErrorCode.None, await flood.UseAsync(kind, 2));

        // The broker has forgotten which client added the producers, so that client gets into the reserve once.
        if (kind == StateKind.Producers)
            Assert.InRange(await flood.FillAsync(Pipelined, kind), 1, most / 8);
        Assert.Equal(ErrorCode.PolicyViolation, await flood.AddAsync(kind));

        long Used() => cluster[1].Node.Budgets!.All.Single(each => each.Name == budget.Replace('.', '_')).Used;
    }

    [Fact]
    public async Task Health_and_the_log_name_the_largest_owner_of_a_nearly_used_budget()
    {
        const int LargestOwner = 2391;
        using var log = new EventLog();
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions { Brokers = 1, Loggers = log, Settings = { ["budget.producers.bytes"] = "10000" } },
            Token);
        await (await PrepareAsync(cluster)).FillAsync(Pipelined, StateKind.Producers);
        await UntilWarningAsync(cluster, isShown: true);

        await using BrokerClient client = await cluster.ConnectAsync(Token);
        ClusterHealthReport report = await ClusterHealthCheck.RunAsync(client, Token);

        Assert.Equal([new("topic", StateFlood.Topic)], Assert.Single(report.Warnings).Resources);
        Assert.True(log.Contains(LargestOwner));
    }

    [Theory]
    [InlineData(StateKind.PendingMembers, "members")]
    [InlineData(StateKind.ClassicMembers, "members")]
    [InlineData(StateKind.SharePartitions, "share.partitions")]
    public async Task State_that_is_not_in_the_log_yet_counts_too(StateKind kind, string budget)
    {
        await using TestCluster cluster = await StartAsync(budget, 50_000);
        StateFlood flood = await PrepareAsync(cluster);

        Assert.InRange(await flood.FillAsync(Pipelined, kind), 1, 25);
        Assert.Equal(ErrorCode.None, await flood.AddAsync(StateKind.Offsets));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(StateKind.Offsets, "groups")]
    [InlineData(StateKind.TransactionalIds, "transactional.ids")]
    [InlineData(StateKind.Producers, "producers")]
    public async Task State_expires_on_an_idle_broker(StateKind kind, string budget)
    {
        var clock = new JumpingClock(TimeProvider.System);
        await using TestCluster cluster = await StartAsync(budget, 10_000, clock);
        StateFlood flood = await PrepareAsync(cluster);
        await flood.FillAsync(Pipelined, kind);
        await UntilWarningAsync(cluster, isShown: true);

        clock.DaysAhead = 30;

        await UntilWarningAsync(cluster, isShown: false);
        Assert.Equal(ErrorCode.None, await flood.AddAsync(kind));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Leaders_refuse_what_a_follower_has_no_memory_for()
    {
        var options = new TestClusterOptions
        {
            Settings = { ["offsets.topic.num.partitions"] = "6" },
            BrokerSettings = id =>
                new Dictionary<string, string> { ["budget.groups.bytes"] = id == 3 ? "20000" : "-1" },
        };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        StateFlood flood = await PrepareAsync(cluster);

        // It returns only once no broker stores anything more.
        Assert.NotEqual(0, await flood.FillAsync(Pipelined, StateKind.Offsets));
        Assert.Equal(ErrorCode.None, await flood.AddAsync(StateKind.Producers));
    }

    [Fact]
    public async Task Open_transactions_stop_new_ones_until_they_end()
    {
        await using TestCluster cluster = await StartAsync("open.transactions", 150);
        await PrepareAsync(cluster);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var first = client.CreateProducer<string, string>(new() { TransactionalId = "first" });
        await using IBrokerTransaction open = await first.BeginTransactionAsync(Token);
        await first.SendAsync(StateFlood.Topic, null, "value", Token);

        Assert.Equal(ErrorCode.PolicyViolation, (await Assert.ThrowsAsync<RequestException>(CommitAnotherAsync)).Code);

        await open.CommitAsync(Token);
        await Eventually.HoldsAsync(() => cluster[1].Node.Budgets!.OpenTransactions.Used == 0);
        await CommitAnotherAsync();

        async Task CommitAnotherAsync()
        {
            await using var second = client.CreateProducer<string, string>(new() { TransactionalId = "second" });
            await using IBrokerTransaction transaction = await second.BeginTransactionAsync(Token);
            await second.SendAsync(StateFlood.Topic, null, "value", Token);
            await transaction.CommitAsync(Token);
        }
    }

    [Fact]
    public async Task Deleting_a_topic_frees_everything_that_its_partitions_held()
    {
        await using TestCluster cluster = await StartAsync("total", -1);
        StateFlood flood = await PrepareAsync(cluster);
        await flood.AddAsync(StateKind.Producers);
        await flood.AddAsync(StateKind.SharePartitions);
        Server.Budgets.StateBudgets budgets = cluster[1].Node.Budgets!;
        Assert.True(budgets is { Producers.Used: > 0, SharePartitions.Used: > 0 });

        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Admin.DeleteTopicAsync(StateFlood.Topic, Token);

        await Eventually.HoldsAsync(
            () => budgets is { Producers.Used: 0, SharePartitions.Used: 0, ShareState.Used: 0 });
    }

    private static Task<TestCluster> StartAsync(string budget, int bytes, TimeProvider? time = null) =>
        TestCluster.StartAsync(
            new TestClusterOptions
            {
                Brokers = 1,
                Settings = { [$"budget.{budget}.bytes"] = $"{bytes}", ["log.retention.check.interval.ms"] = "100" },
                ConfigureEnvironment = (_, environment) => environment with { Time = time ?? environment.Time },
            },
            Token);

    private static async Task UntilWarningAsync(TestCluster cluster, bool isShown)
    {
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Token);
        limit.CancelAfter(TimeSpan.FromMinutes(2));
        while (true)
        {
            ClusterHealthReport report = await ClusterHealthCheck.RunAsync(client, limit.Token);
            if (report.Severity == HealthSeverity.Note
                && report.Warnings.Any(warning => warning.Condition == "budget_nearly_used") == isShown)
            {
                return;
            }

            await Task.Delay(50, limit.Token);
        }
    }
}
