using Broker.Model;

namespace Broker.Server.Groups.Consumer;

/// <summary>
/// A member's current assignment and epoch. A partition is assigned to, or pending revocation from, at most one member.
/// </summary>
/// <param name="Epoch">The member epoch, which the next heartbeat must carry. 0 right after joining.</param>
/// <param name="PreviousEpoch">The epoch that the member resends if the response with the new one was lost.</param>
/// <param name="State">The progress of reconciliation.</param>
/// <param name="Assigned">The partitions that the member may consume.</param>
/// <param name="Revoking">Partitions pending revocation. No other member gets them until they are released.</param>
internal sealed record CurrentAssignment(
    int Epoch, int PreviousEpoch, MemberState State, PartitionSet Assigned, PartitionSet Revoking)
{
    /// <summary>The epoch of a static member that has left temporarily.</summary>
    public const int Away = -2;

    public static readonly CurrentAssignment Nothing =
        new(0, 0, MemberState.Stable, PartitionSet.Empty, PartitionSet.Empty);

    public AssignmentEpochs Since { get; init; } = AssignmentEpochs.None;

    /// <summary>The oldest member epoch with which an offset of the partition may be committed.</summary>
    public int EpochOf(PartitionId partition) => Since.Find(partition) ?? Epoch;

    /// <param name="epoch">The member's next epoch, or its current one.</param>
    /// <param name="retained">The partitions that it owns without interruption.</param>
    public CurrentAssignment Enter(int epoch, PartitionSet retained) => this with
    {
        Epoch = epoch,
        PreviousEpoch = epoch == Epoch ? PreviousEpoch : Epoch,
        Since = new AssignmentEpochs(retained.Select(partition => (partition, EpochOf(partition))), epoch),
    };
}
