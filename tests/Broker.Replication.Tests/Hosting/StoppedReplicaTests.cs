using Broker.Model;
using Broker.Raft;
using Xunit;

namespace Broker.Replication.Tests.Hosting;

/// <summary>Ticks and commands can reach a replica after it has stopped.</summary>
public sealed class StoppedReplicaTests
{
    private static readonly ClusterOptions Options = new()
    {
        Brokers = 1,
        Voters = 1,
        Host = new() { MarkInterval = ReplicaHostOptions.Default.Tick, Raft = new RaftOptions { SleepTicks = 0 } },
    };

    [Fact]
    public async Task A_late_tick_does_not_return_a_deleted_group_to_the_vote_journal()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Options);

        await AfterDeletionAsync(cluster, owner => owner.Tick());

        Assert.Empty(cluster.Brokers[0].Journal.Groups());
    }

    [Fact]
    public async Task A_late_request_starts_no_checkpoint()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Options);

        Assert.False(await AfterDeletionAsync(cluster, owner => owner.TakeCheckpoint() is not null));
    }

    private static async Task<bool> AfterDeletionAsync(TestCluster cluster, Func<GroupOwner, bool> late)
    {
        PartitionId id = TestCluster.Group();
        await cluster.ProposeAsync(0, 3);
        Replica replica = cluster.Brokers[0].ReplicaOf(id);
        await cluster.Brokers[0].Host.StopAsync(id, delete: true);
        var result = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        replica.Tell(owner => result.SetResult(late(owner)));
        return await result.Task;
    }
}
