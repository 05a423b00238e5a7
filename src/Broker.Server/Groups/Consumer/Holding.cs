using Broker.Model;

namespace Broker.Server.Groups.Consumer;

/// <summary>What a member has, and since when. A partition is in the holding of one member at most.</summary>
/// <param name="Epoch">What it has to say in its next heartbeat; 0: it has only just joined.</param>
/// <param name="PreviousEpoch">What it says again if the answer that told it of the last one was lost.</param>
/// <param name="State">Whether there is more to come.</param>
/// <param name="Assigned">What it may read.</param>
/// <param name="Revoking">What it may have read until now: nobody else gets that until it has let go.</param>
internal sealed record Holding(
    int Epoch, int PreviousEpoch, MemberState State, PartitionSet Assigned, PartitionSet Revoking)
{
    /// <summary>The epoch of a static member that is away and will be back.</summary>
    public const int Away = -2;

    public static readonly Holding Nothing = new(0, 0, MemberState.Stable, PartitionSet.Empty, PartitionSet.Empty);

    public AssignmentEpochs Since { get; init; } = AssignmentEpochs.None;

    /// <summary>The oldest member epoch with which an offset of the partition may be committed.</summary>
    public int EpochOf(PartitionId partition) => Since.Find(partition) ?? Epoch;

    /// <param name="epoch">The member's next epoch, or its current one.</param>
    /// <param name="retained">The partitions that it owns without interruption.</param>
    public Holding Enter(int epoch, PartitionSet retained) => this with
    {
        Epoch = epoch,
        PreviousEpoch = epoch == Epoch ? PreviousEpoch : Epoch,
        Since = new AssignmentEpochs(retained.Select(partition => (partition, EpochOf(partition))), epoch),
    };
}
