using System.Collections.Concurrent;
using Broker.Model;
using Broker.Raft;
using Xunit;

namespace Broker.Replication.Tests.Hosting;

/// <summary>Groups that sleep, over real sockets and files.</summary>
public sealed class HibernationTests
{
    private static readonly ClusterOptions Sleepy = new()
    {
        Host = new ClusterOptions().Host with { Raft = new RaftOptions { ElectionTicks = 50, SleepTicks = 10 } },
    };

    [Fact]
    public async Task Idle_groups_fall_asleep_and_a_proposal_is_stored_as_ever()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Sleepy, groups: 20);
        await cluster.ProposeAsync(0, 10);
        await AllSleepAsync(cluster, groups: 20);

        await cluster.ProposeAsync(10, 10);
        await cluster.AllHaveAsync(20);
        await AllSleepAsync(cluster, groups: 20);
    }

    [Fact]
    [Trait("Tier", "Default")]
    public async Task A_restarted_broker_rejoins_more_sleeping_groups_than_one_batch_wakes()
    {
        const int Groups = (2 * 512) + 2;
        await using TestCluster cluster =
            await TestCluster.StartAsync(Sleepy with { Host = Sleepy.Host with { OwnerLoops = 1 } }, Groups);
        await AllSleepAsync(cluster, Groups);
        TestBroker restarted = cluster.Brokers[2];
        Replica[] others = [.. cluster.Brokers.Take(2).SelectMany(broker => broker.Host.Replicas)];
        await restarted.KillAsync();
        await Eventually.BecomesTrue(
            () => others.Count(replica => replica is { IsAsleep: true, Status.InSync.Length: 2 }) == Groups);

        await cluster.RestartAsync(restarted);

        await Eventually.BecomesTrue(() => others.Concat(restarted.Host.Replicas)
            .Count(replica => replica is { IsAsleep: true, Status.InSync.Length: 3 }) == Groups);
    }

    [Fact]
    [Trait("Tier", "Default")]
    public async Task After_a_kill_the_leaderless_groups_wake_before_those_that_lost_a_follower()
    {
        const int Groups = 60;
        await using TestCluster cluster = await TestCluster.StartAsync(
            Sleepy with { Host = Sleepy.Host with { OwnerLoops = 1, MaxRecoveringGroups = 4 } }, Groups);
        await AllSleepAsync(cluster, Groups);
        TestBroker killed = cluster.Brokers.MaxBy(broker => broker.Host.Replicas.Count(each => each.Status.IsLeader))!;
        Replica[] others = [.. cluster.Brokers.Except([killed]).SelectMany(broker => broker.Host.Replicas)];
        HashSet<Replica> leaders = [.. others.Where(replica => replica.Status.IsLeader)];
        var changed = new ConcurrentQueue<string>();
        foreach (TestBroker broker in cluster.Brokers.Except([killed]))
        {
            broker.Host.StatusChanged += replica =>
            {
                if (replica.Status.IsLeader)
                    changed.Enqueue(leaders.Contains(replica) ? "shrank" : "elected");
            };
        }

        await killed.KillAsync();

        await Eventually.BecomesTrue(
            () => others.Count(replica => replica is { IsAsleep: true, Status.InSync.Length: 2 }) == Groups);
        Assert.Equal(["elected", "shrank"], changed.Distinct());
    }

    [Fact]
    public async Task A_linearizable_read_of_a_sleeping_group_is_answered()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Sleepy);
        await cluster.ProposeAsync(0, 1);
        await AllSleepAsync(cluster, groups: 1);
        Replica leader = (await cluster.LeaderAsync()).ReplicaOf(TestCluster.Group());
        Assert.True(await leader.ReadIndexAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_sleeping_group_whose_leader_dies_has_another_one()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Sleepy);
        await cluster.ProposeAsync(0, 10);
        await AllSleepAsync(cluster, groups: 1);
        TestBroker leader = await cluster.LeaderAsync();
        await leader.KillAsync();

        Assert.NotEqual(leader, await cluster.LeaderAsync());
        await cluster.ProposeAsync(10, 10);
        await cluster.RestartAsync(leader);
        await cluster.AllHaveAsync(20);
        await AllSleepAsync(cluster, groups: 1);
    }

    [Fact]
    public async Task A_replica_that_ends_here_wakes_the_others()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Sleepy);
        await cluster.ProposeAsync(0, 1);
        await AllSleepAsync(cluster, groups: 1);
        TestBroker leader = await cluster.LeaderAsync();
        await leader.Host.StopAsync(TestCluster.Group(), delete: false);
        await Eventually.BecomesTrue(() => cluster.Brokers.Any(
            broker => broker != leader && broker.ReplicaOf(TestCluster.Group()).Status.IsLeaderReady));
    }

    [Fact]
    public async Task Those_that_are_awake_are_handed_over_before_those_that_sleep()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Sleepy, groups: 20);
        await cluster.ProposeAsync(0, 1);
        await AllSleepAsync(cluster, groups: 20);
        ReplicaHost host = (await cluster.LeaderAsync()).Host;
        PartitionId[] led = [.. host.Replicas.Where(replica => replica.Status.IsLeader).Select(replica => replica.Id)];
        var handedOver = new ConcurrentQueue<PartitionId>();
        host.StatusChanged += replica =>
        {
            if (!replica.Status.IsLeader && led.Contains(replica.Id))
                handedOver.Enqueue(replica.Id);
        };

        // It may be asleep again before anybody looks.
        for (int i = 1; handedOver.IsEmpty && i <= 100; i++)
        {
            await cluster.ProposeAsync(i, 1);
            await host.DrainAwakeAsync(TestContext.Current.CancellationToken);
        }

        Assert.Equal([TestCluster.Group()], handedOver.Distinct());

        await host.DrainAsync(TestContext.Current.CancellationToken);
        Assert.Equal(led.Order(), handedOver.Distinct().Order());
    }

    private static Task AllSleepAsync(TestCluster cluster, int groups) => Eventually.BecomesTrue(
        () => cluster.Brokers.All(broker => Enumerable.Range(0, groups).All(
            group => broker.Host.Find(TestCluster.Group(group))?.IsActive == false)));
}
