using Broker.Model;

namespace Broker.Server.Groups.Consumer;

/// <summary>A group member: its subscription, target assignment and current assignment.</summary>
internal sealed record ConsumerMember(string Id)
{
    public Subscription Subscription { get; init; } = Subscription.None;

    public PartitionSet Target { get; init; } = PartitionSet.Empty;

    public CurrentAssignment Current { get; init; } = CurrentAssignment.Nothing;

    /// <summary>Whether the partition is assigned or pending revocation, so no other member may get it.</summary>
    public bool Holds(PartitionId partition) =>
        Current.Assigned.Contains(partition) || Current.Revoking.Contains(partition);

    /// <summary>Whether the member has reached the target assignment of that epoch.</summary>
    public bool IsSettledIn(int epoch) => Current.State == MemberState.Stable && Current.Epoch == epoch;
}
