using Broker.Model;
using Xunit;

namespace Broker.Replication.Tests.Hosting;

public sealed class StalledDiskTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Proposals_of_all_groups_wait_for_a_leader_whose_disk_stalls_and_none_fails()
    {
        const int Budget = 256 << 10, Groups = 8, Size = 8000;
        var options = new ClusterOptions { Brokers = 1, Voters = 1 };
        options = options with { Host = options.Host with { PeerMemoryBytes = Budget, DiskLoops = 1, OwnerLoops = 1 } };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Groups);
        IReadOnlyList<Replica> replicas = cluster.Brokers[0].Host.Replicas;
        await Eventually.BecomesTrue(() => replicas.All(replica => replica.Status.IsLeaderReady));
        TaskCompletionSource stalled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using var resumed = new ManualResetEventSlim();
        _ = replicas[0].Owner.Lane.RunAsync(() => stalled.TrySetResult() && resumed.Wait(Timeout.Infinite, Token));
        await stalled.Task;

        TestProposal[] proposals =
            [.. Enumerable.Range(0, 400).Select(_ => new TestProposal(new byte[Size], 1, false))];
        for (int i = 0; i < proposals.Length; i++)
            Assert.True(replicas[i % Groups].TryPropose(proposals[i]));

        // The second view is taken after the round that received the last proposal.
        await replicas[0].ViewAsync(Token);
        await replicas[0].ViewAsync(Token);
        long unwritten = replicas.Sum(replica => replica.Log.LastIndex - replica.Log.WrittenIndex) * Size;
        resumed.Set();

        Assert.InRange(unwritten, Size, Budget);
        Assert.All(await Task.WhenAll(proposals.Select(each => each.Outcome)), outcome => Assert.Null(outcome.Failure));
    }

    [Fact]
    public async Task An_avoided_broker_loses_its_leadership_and_gets_it_back_only_afterwards()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.ProposeAsync(0, 3);
        TestBroker sick = await cluster.LeaderAsync();
        Replica replica = sick.ReplicaOf(TestCluster.Group());

        Avoid(cluster, [sick.Id]);
        await Eventually.BecomesTrue(() => !replica.Status.IsLeader);
        await cluster.ProposeAsync(3, 3);
        await cluster.AllHaveAsync(6);
        await TransferAsync();
        Assert.NotEqual(sick, await cluster.LeaderAsync());

        Avoid(cluster, []);
        using var limit = new CancellationTokenSource(Eventually.Deadline);
        while (await cluster.LeaderAsync() != sick)
        {
            await TransferAsync();
            await Task.Delay(10, limit.Token);
        }

        async Task TransferAsync() =>
            await (await cluster.LeaderAsync()).ReplicaOf(replica.Id).TransferLeadershipAsync(sick.Id, Token);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task An_avoided_broker_leads_if_no_other_can()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.ProposeAsync(0, 3);

        Avoid(cluster, [.. cluster.Brokers.Select(broker => broker.Id)]);
        await (await cluster.LeaderAsync()).KillAsync();

        await cluster.ProposeAsync(3, 3);
        await cluster.AllHaveAsync(6);
    }

    private static void Avoid(TestCluster cluster, HashSet<BrokerId> brokers)
    {
        foreach (TestBroker broker in cluster.Brokers)
            broker.Host.AvoidLeaders(brokers);
    }
}
