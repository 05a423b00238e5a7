using Broker.Client;
using Broker.Interop.Tests.Cluster;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Tests.Queues;
using Broker.Testing;
using Xunit;
using static Broker.Server.Tests.Budgets.BudgetCluster;

namespace Broker.Server.Tests.Budgets;

/// <summary>The client that fills a budget is refused, and the others are not.</summary>
[Trait("Tier", "Default")]
public sealed class CarelessClientTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(StateKind.Offsets, "budget.groups.bytes=20000")]
    [InlineData(StateKind.Offsets, "budget.total.bytes=200000")]
    [InlineData(StateKind.ConsumerMembers, "budget.members.bytes=80000")]
    [InlineData(StateKind.TransactionalIds, "budget.transactional.ids.bytes=10000")]
    [InlineData(StateKind.SharePartitions, "budget.share.partitions.bytes=80000")]
    [InlineData(StateKind.Topics, "budget.replicas.bytes=500000")]
    [InlineData(StateKind.GroupConfigs, "budget.metadata.bytes=20000")]
    [InlineData(StateKind.Quotas, "budget.access.bytes=10000")]
    public Task Generated_ids_leave_space_for_another_application(StateKind kind, string budget) =>
        FloodAsync(brokers: 1, kind, budget);

    [Fact]
    [Trait("Tier", "Full")]
    public Task The_followers_reports_refuse_only_the_flood_too() =>
        FloodAsync(brokers: 3, StateKind.Offsets, "budget.groups.bytes=40000");

    [Fact]
    [Trait("Tier", "Full")]
    public Task Generated_share_groups_leave_space_in_a_partition() =>
        FloodAsync(brokers: 1, StateKind.SharePartitions, "budget.share.partitions.bytes=-1");

    [Fact]
    public async Task Short_lived_producers_lock_out_neither_other_topics_nor_other_clients_of_their_topic()
    {
        await using TestCluster cluster = await StartAsync(1, "budget.producers.bytes=32768");
        StateFlood flood = await PrepareAsync(cluster);
        await cluster.CreateTopicAsync("payments", 1, Token);
        await flood.FillAsync(20, StateKind.Producers);

        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var idempotent = client.CreateProducer<string, string>();
        await using var transactional = client.CreateProducer<string, string>(new() { TransactionalId = "ledger" });
        foreach (string topic in (string[])["payments", StateFlood.Topic])
            await idempotent.SendAsync(topic, null, "value", Token);
        await transactional.TransactAsync(StateFlood.Topic, "key", commit: true);

        Assert.Equal(ErrorCode.PolicyViolation, await flood.AddAsync(StateKind.Producers));
    }

    [Fact]
    public async Task Abandoned_transactions_leave_space_for_another_application()
    {
        await using TestCluster cluster = await StartAsync(1, "budget.open.transactions.bytes=1100");
        await PrepareAsync(cluster);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        List<IBrokerProducer<string, string>> abandoned = [];
        await UntilRefusedAsync(async number =>
        {
            abandoned.Add(client.CreateProducer<string, string>(new() { TransactionalId = $"job-{number}" }));
            await abandoned[^1].BeginTransactionAsync(Token);
            await abandoned[^1].SendAsync(StateFlood.Topic, null, "value", Token);
        });

        await using var other = client.CreateProducer<string, string>(new() { TransactionalId = "payments" });
        await other.TransactAsync(StateFlood.Topic, "key", commit: true);

        foreach (IBrokerProducer<string, string> producer in abandoned)
            await producer.DisposeAsync();
    }

    [Fact]
    public async Task A_group_that_holds_all_share_sessions_loses_one_to_another_group()
    {
        await using TestCluster cluster = await StartAsync(1, "group.share.max.share.sessions=3");
        TestQueue leaking = await TestQueue.CreateAsync(cluster, "leaking");
        TestQueue other = await TestQueue.CreateAsync(cluster, "other");
        using ShareWorker first = await leaking.JoinAsync(), second = await leaking.JoinAsync();
        using ShareWorker third = await leaking.JoinAsync();
        using var fourth = new ShareWorker(await leaking.ConnectAsync(), "leaking", "fourth", leaking.Id);
        ShareFetchResponse refused = await fourth.Connection.AskAsync(fourth.NextFetch(), 1);
        Assert.Equal(ErrorCode.ShareSessionLimitReached, refused.ErrorCode);

        await other.ProduceAsync(1);
        using ShareWorker worker = await other.JoinAsync();

        Assert.Single(await worker.ReceiveAsync(1));
    }

    [Fact]
    public async Task New_group_names_evict_no_session_of_a_group_within_half_of_the_limit()
    {
        await using TestCluster cluster = await StartAsync(1, "group.share.max.share.sessions=6");
        TestQueue orders = await TestQueue.CreateAsync(cluster, "orders");
        List<ShareWorker> workers = [await orders.JoinAsync(), await orders.JoinAsync(), await orders.JoinAsync()];
        foreach (string name in (string[])["red", "green", "blue"])
            workers.Add(await (await TestQueue.CreateAsync(cluster, name)).JoinAsync());

        using var extra = new ShareWorker(await orders.ConnectAsync(), "yellow", "extra", orders.Id);
        ShareFetchResponse refused = await extra.Connection.AskAsync(extra.NextFetch(), 1);

        Assert.Equal(ErrorCode.ShareSessionLimitReached, refused.ErrorCode);
        foreach (ShareWorker worker in workers)
        {
            Assert.Equal(ErrorCode.None, (await worker.FetchAsync(maxRecords: 0)).ErrorCode);
            worker.Dispose();
        }
    }

    private static async Task FloodAsync(int brokers, StateKind kind, string budget)
    {
        await using TestCluster cluster = await StartAsync(brokers, budget);
        StateFlood flood = await PrepareAsync(cluster);

        // The metadata is measured after a delay, and counts in the total.
        BrokerNode node = cluster[1].Node;
        int replicas = node.Cluster!.Image.Topics.Values.Sum(topic => topic.Partitions.Count);
        await Eventually.HoldsAsync(() => node.Budgets!.Replicas.Used >= replicas * MetadataBudget.ReplicaBytes);
        Assert.NotEqual(0, await flood.FillAsync(2, kind));

        Assert.Equal(ErrorCode.None, await flood.AddOtherAsync(kind));
        Assert.Equal(ErrorCode.PolicyViolation, await flood.AddAsync(kind));
    }

    private static async Task UntilRefusedAsync(Func<int, Task> add)
    {
        RequestException refusal = await Assert.ThrowsAsync<RequestException>(async () =>
        {
            for (int number = 0; number < 200; number++)
                await add(number);
        });
        Assert.Equal(ErrorCode.PolicyViolation, refusal.Code);
    }
}
