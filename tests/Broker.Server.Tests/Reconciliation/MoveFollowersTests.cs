using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Raft;
using Broker.Replication;
using Broker.Server.Reconciliation;
using Broker.Server.Tests.Controller;
using Xunit;
using Members = Broker.Raft.Configuration;

namespace Broker.Server.Tests.Reconciliation;

/// <summary>Broker 1 leads voters 1, 2 and 3. Broker 5 is fenced.</summary>
public sealed class MoveFollowersTests
{
    private static readonly TimeSpan Election = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Session = TimeSpan.FromSeconds(6);

    [Theory]
    [InlineData(new[] { 3 }, true)]
    [InlineData(new[] { 1, 3 }, true)]
    [InlineData(new[] { 3, 4 }, true)]
    [InlineData(new[] { 1, 3, 4 }, false)]
    [InlineData(new[] { 1, 2 }, false)]
    [InlineData(new[] { 3, 2, 1 }, false)]
    public void The_voters_do_not_switch_to_a_target_that_needs_a_silent_voter(int[] target, bool losesQuorum)
    {
        Assert.False(Of(target, Follower(2), Follower(3), Follower(4)).WouldLoseQuorum);
        Assert.Equal(losesQuorum, Of(target, Follower(2), Follower(3, silent: 2), Follower(4)).WouldLoseQuorum);
        Assert.Equal(
            losesQuorum ? new MoveObstacle(MoveObstacleKind.Unreachable, new BrokerId(3)) : null,
            Of(target, Follower(2), Follower(3, silent: 7), Follower(4)).Obstacle);
    }

    [Fact]
    public void A_learner_that_cannot_catch_up_blocks_the_move_and_frees_its_slot()
    {
        Assert.Equal((null, true), StateOf([1, 2, 4], Follower(4, silent: 2, lag: 60)));
        Assert.Equal((MoveObstacleKind.Unreachable, false), StateOf([1, 2, 4], Follower(4, silent: 7, lag: 60)));
        Assert.Equal((MoveObstacleKind.Down, false), StateOf([1, 2, 5], Follower(5, silent: 2, lag: 60)));
        Assert.Equal((MoveObstacleKind.DiskFull, false), StateOf([1, 2, 4], Follower(4) with { IsFull = true }));
    }

    [Fact]
    public void A_blocked_move_takes_a_slot_until_its_other_learner_has_caught_up()
    {
        FollowerView dead = Follower(5, silent: 60, lag: 60);
        Assert.Equal((MoveObstacleKind.Down, true), StateOf([1, 4, 5], Follower(4, lag: 60), dead));
        Assert.Equal((MoveObstacleKind.Down, false), StateOf([1, 4, 5], Follower(4), dead));
    }

    private static (MoveObstacleKind? Obstacle, bool IsCopying) StateOf(int[] target, params FollowerView[] followers)
    {
        MoveFollowers move = Of(target, followers);
        return (move.Obstacle?.Kind, move.IsCopying);
    }

    private static MoveFollowers Of(int[] target, params FollowerView[] followers)
    {
        var bench = new ControllerBench();
        foreach (BrokerId broker in Ids(1, 2, 3, 4))
            bench.Group.Commit(bench.Details[new BrokerId(1)] with { Broker = broker });
        var partition = new PartitionImage(Ids(1, 2, 3), new BrokerId(1), Term.Zero, [], 1)
        {
            Reassignment = new Reassignment(Ids(target), Ids(1, 2, 3), 2),
        };
        Members now = Members.Of(VoterSet.Of(partition.Original.AsSpan()), partition.Adding.AsSpan());
        return new MoveFollowers(now, partition, bench.Group.Image, [.. followers], Election, Session);
    }

    private static FollowerView Follower(int broker, int silent = 0, int lag = 0) => new(
        default(ReplicaProgress) with { Peer = new BrokerId(broker) },
        End: null,
        TimeSpan.FromSeconds(silent),
        TimeSpan.FromSeconds(lag),
        IsInSync: broker <= 3,
        IsFull: false);

    private static ImmutableArray<BrokerId> Ids(params int[] ids) => [.. ids.Select(id => new BrokerId(id))];
}
