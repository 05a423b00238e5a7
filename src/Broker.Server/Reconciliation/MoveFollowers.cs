using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Members = Broker.Raft.Configuration;

namespace Broker.Server.Reconciliation;

/// <summary>Assesses a reassignment from the leader's view of its followers. Pure.</summary>
/// <param name="now">The group's configuration.</param>
/// <param name="followers">All members except the leader.</param>
/// <param name="electionTimeout">A voter that is silent for longer may be dead.</param>
/// <param name="sessionTimeout">A replica that is silent for longer blocks the reassignment.</param>
internal sealed class MoveFollowers(
    Members now,
    PartitionImage partition,
    ClusterImage image,
    ImmutableArray<FollowerView> followers,
    TimeSpan electionTimeout,
    TimeSpan sessionTimeout)
{
    /// <summary>
    /// Whether switching to the target's voters would leave the group without a quorum. The Raft core checks only the
    /// learners, and a leader that has lost its quorum cannot revert the change.
    /// </summary>
    public bool WouldLoseQuorum =>
        !now.IsJoint && !now.Voters.Equals(MoveStep.TargetOf(partition).Voters)
        && 2 * Staying.Count(IsUnfitVoter) >= partition.Target.Length;

    /// <summary>Whether the last switch of voters was refused because of broken links within the target.</summary>
    public bool AwaitsLinks { get; init; }

    /// <summary>Null unless the reassignment waits for links, or for a replica that cannot catch up.</summary>
    public MoveObstacle? Obstacle => Staying.Where(each => IsLearner(each) || WouldLoseQuorum)
        .Select(ObstacleOf).FirstOrDefault(obstacle => obstacle is not null)
        ?? (AwaitsLinks ? new MoveObstacle(MoveObstacleKind.NotConnected, BrokerId.None) : null);

    /// <summary>Whether the reassignment counts towards the leader's limit of concurrent copies.</summary>
    public bool IsCopying => MoveStep.IsFilling(now, image)
        && (Obstacle is null || Staying.Any(each => IsLearner(each) && ObstacleOf(each) is null && IsLagging(each)));

    private IEnumerable<FollowerView> Staying => followers.Where(each => partition.Target.Contains(each.Progress.Peer));

    private bool IsLearner(FollowerView follower) => now.IsLearner(follower.Progress.Peer);

    private bool IsLagging(FollowerView follower) => follower.CaughtUp is not { } ago || ago > sessionTimeout;

    private bool IsUnfitVoter(FollowerView follower) => !IsLearner(follower)
        && (!follower.IsInSync || follower.IsFull || follower.Heard is not { } ago || ago > electionTimeout);

    private MoveObstacle? ObstacleOf(FollowerView follower)
    {
        BrokerId broker = follower.Progress.Peer;
        TimeSpan silence = follower.Heard ?? TimeSpan.MaxValue;
        return !image.IsAlive(broker) && silence > electionTimeout ? new(MoveObstacleKind.Down, broker)
            : silence > sessionTimeout ? new(MoveObstacleKind.Unreachable, broker)
            : follower.IsFull ? new MoveObstacle(MoveObstacleKind.DiskFull, broker)
            : null;
    }
}
