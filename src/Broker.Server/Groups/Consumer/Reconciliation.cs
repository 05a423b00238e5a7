using Broker.Model;

namespace Broker.Server.Groups.Consumer;

//                    the target takes something away
//     Stable  ----------------------------------------> Revoking
//       |  ^                                               |
//       |  |  all of it is free                            |  the member has let go
//       |  +------------------ Waiting <-------------------+--------> Stable
//       +------------------------^      some of it is another's still
//
// A member enters the target's epoch once it holds nothing any more that is not in the target. Until then it may go on
// committing what it read, in the epoch that it knows.

/// <summary>Leads one member from what it has to what it is to have.</summary>
internal static class Reconciliation
{
    /// <param name="member">Whoever is asking.</param>
    /// <param name="owned">What it says that it reads; null: it does not say.</param>
    /// <param name="epoch">Of the target.</param>
    /// <param name="isFree">Whether a partition is no other member's.</param>
    public static Holding Next(ConsumerMember member, PartitionSet? owned, int epoch, Predicate<PartitionId> isFree)
    {
        Holding holding = member.Holding;
        if (member.IsSettledIn(epoch))
            return holding;

        bool wasRevoking = holding.State == MemberState.Revoking;
        if (wasRevoking && (owned is null || owned.Overlaps(holding.Revoking)))
            return holding;

        PartitionSet kept = holding.Assigned.And(member.Target);
        PartitionSet leaving = holding.Assigned.Except(kept);
        if (leaving.Count > 0 && (owned is null || owned.Overlaps(leaving)))
        {
            // There is more to give up: in another epoch, so that nothing is committed any more of what is gone.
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
