using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>
/// Chooses a leader's successor, whatever the reason for the change. The best follower is not avoided, has free disk
/// space, was not the target of the last failed transfer, and can lead at once, in that order. The broker's
/// <see cref="SuccessorRanking"/> decides among those that can lead at once, and the longest log among others. OWNER
/// only.
/// </summary>
internal sealed class Successors(
    PartitionId id, RaftCore core, GroupContext context, GroupDiskSpace room, InSyncReplicas inSync, GroupLog log)
{
    private (Term Term, BrokerId Target) _lastAttempt;

    /// <summary>
    /// The target of a leadership transfer, or none. A requested target must be able to lead at once, because appends
    /// pause until the transfer ends.
    /// </summary>
    public BrokerId ForTransfer(BrokerId? requested) => requested is { } named
        ? (ObstaclesOf(named) is (false, false, _, false) ? named : BrokerId.None)
        : NextOf(inSync.Brokers.Where(peer => peer != core.Self && core.Configuration.Voters.Contains(peer)));

    /// <summary>The target of the next transfer, or none.</summary>
    public BrokerId NextOf(IEnumerable<BrokerId> followers)
    {
        BrokerId target = BestOf(followers) ?? BrokerId.None;
        if (core.TransferTarget == BrokerId.None)
            _lastAttempt = (core.CurrentTerm, target);
        return target;
    }

    /// <summary>The voters that respond and are not avoided. A full one only if this replica is full too.</summary>
    public BrokerId[] Responsive() =>
        [.. core.Configuration.Voters.Voters.Where(peer => CanVote(peer) && (room.IsFull || !room.IsKnownFull(peer)))];

    public bool CanVote(BrokerId voter) => !context.AvoidedLeaders.Contains(voter)
        && core.Progress(voter) is { Abstains: false } progress
        && core.Now - progress.HeardAt <= context.Options.Raft.ElectionTicks
        && context.Mesh.SessionWith(voter) is not null;

    public BrokerId? BestOf(IEnumerable<BrokerId> followers)
    {
        if (followers.GroupBy(ObstaclesOf).MinBy(group => group.Key) is not { } best)
            return null;

        return (best.Key.IsLagging ? null : context.Ranking.Choose(id, best))
            ?? best.MaxBy(peer => core.Progress(peer)?.Match);
    }

    private (bool IsAvoided, bool IsFull, bool HasFailed, bool IsLagging) ObstaclesOf(BrokerId peer) => (
        context.AvoidedLeaders.Contains(peer), room.IsKnownFull(peer), _lastAttempt == (core.CurrentTerm, peer),
        !inSync.IsLevel(peer, log.Log.LastIndex));
}
