using Broker.Model;

namespace Broker.Server.Groups.Consumer;

//                    the target removes partitions
//     Stable  ----------------------------------------> Revoking
//       |  ^                                               |
//       |  |  all partitions are free                      |  the member has released them
//       |  +------------------ Waiting <-------------------+--------> Stable
//       +------------------------^      another member still owns some
//
// A member enters the target epoch once it owns nothing outside its target assignment. Until then it keeps its epoch,
// and can still commit the offsets of what it has consumed.

/// <summary>Moves one member from its current assignment towards its target assignment.</summary>
internal static class Reconciliation
{
    /// <param name="member">The member that sent the heartbeat.</param>
    /// <param name="owned">The partitions that the member reports owning; null if the heartbeat omits them.</param>
    /// <param name="epoch">The epoch of the target assignment.</param>
    /// <param name="isFree">Whether no other member owns a partition.</param>
    public static CurrentAssignment Next(
        ConsumerMember member, PartitionSet? owned, int epoch, Predicate<PartitionId> isFree)
    {
        CurrentAssignment holding = member.Current;
        if (member.IsSettledIn(epoch))
            return holding;

        bool wasRevoking = holding.State == MemberState.Revoking;
        if (wasRevoking && (owned is null || owned.Overlaps(holding.Revoking)))
            return holding;

        PartitionSet kept = holding.Assigned.And(member.Target);
        PartitionSet leaving = holding.Assigned.Except(kept);
        if (leaving.Count > 0 && (owned is null || owned.Overlaps(leaving)))
        {
            // A further revocation bumps the epoch, which fences commits for the partitions already revoked.
            return holding.Enter(wasRevoking ? holding.Epoch + 1 : holding.Epoch, holding.Assigned) with
            {
                State = MemberState.Revoking,
                Assigned = kept,
                Revoking = leaving,
            };
        }

        PartitionSet free = member.Target.Where(each => kept.Contains(each) || isFree(each));
        return holding.Enter(epoch, kept) with
        {
            State = free.Count == member.Target.Count ? MemberState.Stable : MemberState.Waiting,
            Assigned = free,
            Revoking = PartitionSet.Empty,
        };
    }
}
