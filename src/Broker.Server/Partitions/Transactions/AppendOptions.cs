using Broker.Model;
using Broker.Server.Partitions.Teams;

namespace Broker.Server.Partitions.Transactions;

/// <summary>The conditions for appending a batch.</summary>
/// <param name="Acks">1, or -1 for all.</param>
/// <param name="Deadline">A timestamp of the broker's TimeProvider.</param>
/// <param name="Token">Used only if the batch is transactional.</param>
internal readonly record struct AppendOptions(short Acks, long Deadline, TransactionToken Token = default)
{
    /// <summary>If set, the batch is appended at this offset, or else refused with OffsetOutOfRange.</summary>
    public Offset? ExpectedOffset { get; init; }

    /// <summary>The queue will drop all records as repeats, so its length limit does not apply.</summary>
    public bool IsRepeat { get; init; }

    /// <summary>The <c>TopicCopyState.Owner</c> for a batch from another cluster's log; 0 for any other.</summary>
    public long CopyOwner { get; init; }

    public WriteKind Kind { get; init; }
}
