using Broker.Model;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Partitions;

/// <summary>The result of a read, apart from the batches. Offsets are -1 if the fault leaves them unknown.</summary>
/// <param name="LastStable">The last stable offset, at which a read_committed consumer stops.</param>
/// <param name="Diverging">Where the client's log diverges from this one, so that it must truncate; or null.</param>
internal readonly record struct FetchOutcome(
    PartitionFault Fault, Offset HighWatermark, Offset LastStable, Offset LogStart, EpochEnd? Diverging)
{
    /// <summary>For read_committed: the aborted transactions whose records the consumer must skip.</summary>
    public IReadOnlyList<AbortedTransaction> Aborted { get; init; } = [];

    /// <summary>Whether the offset is only in remote storage.</summary>
    internal bool IsRemote { get; init; }

    /// <summary>
    /// Set if nothing was read because the records are being downloaded. It never fails. The partition wakes its
    /// waiters when it completes.
    /// </summary>
    internal Task? Download { get; init; }

    /// <summary>Names the object that caused a remote fault.</summary>
    internal string? Message { get; init; }

    /// <summary>After a remote fault or a download: the first offset that it does not affect.</summary>
    internal Offset UnreadableEnd { get; init; }
}
