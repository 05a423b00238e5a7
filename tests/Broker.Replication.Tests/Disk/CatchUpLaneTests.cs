using System.Collections.Concurrent;
using Broker.Replication.Tests.Hosting;
using Xunit;

namespace Broker.Replication.Tests.Disk;

public sealed class CatchUpLaneTests
{
    [Fact]
    public async Task A_stalled_connection_makes_the_reads_wait_and_no_entry_is_dropped_or_repeated()
    {
        const int Entries = 40;
        const int EntryBytes = 60 << 10;
        var network = new WatchedNetwork();
        var options = new ClusterOptions
        {
            Network = network,
            TailCacheBytes = 0,
            Mesh = new PeerMeshOptions { DataQueueBytes = 512 << 10, SilenceLimit = Eventually.Deadline },
        };
        await using TestCluster cluster = await TestCluster.StartAsync(options with
        {
            Host = options.Host with { Raft = options.Host.Raft with { MaxMessageBytes = 1, ElectionTicks = 1000 } },
        });
        await cluster.ProposeAsync(0, 1);
        await cluster.AllHaveAsync(1);
        (TestBroker leader, TestBroker follower) = (await cluster.LeaderAsync(), (await cluster.FollowersAsync())[0]);
        await follower.StopAsync();
        for (int i = 0; i < Entries; i++)
            Assert.Null((await TestCluster.Propose(leader, new string('a', EntryBytes)).Outcome).Failure);

        // The probes pass, and the connection stalls once the leader is replicating.
        var resumed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        ConcurrentQueue<long> sent = [];
        network.BeforeAppend = append =>
        {
            if (append.To != follower.Address || append.Message.LastIndex.Value is < 10 or > Entries)
                return Task.CompletedTask;
            sent.Enqueue(append.Message.LastIndex.Value);
            return resumed.Task;
        };
        try
        {
            await cluster.RestartAsync(follower);
            await Eventually.BecomesTrue(() => !sent.IsEmpty);
            GroupOwner owner = leader.ReplicaOf(TestCluster.Group()).Owner;
            long until = owner.Core.Now + (3 * options.Host.Raft.ResendTicks);
            await Eventually.BecomesTrue(() => owner.Core.Now > until);
            sent.Clear();
        }
        finally
        {
            resumed.SetResult();
        }

        await Eventually.BecomesTrue(() => follower.ReplicaOf(TestCluster.Group()).HighWatermark.Value > Entries);
        Assert.Equal(Enumerable.Range(11, Entries - 10).Select(index => (long)index), sent);
    }
}
