using Broker.Model;

namespace Broker.Storage;

/// <summary>The fields that the leader assigns to an entry, in the same step as the append.</summary>
internal readonly struct EntryHeader
{
    public required LogIndex Index { get; init; }

    public required Term Term { get; init; }

    public required EntryKind Kind { get; init; }

    /// <summary>The entry's base offset. For a kind that takes no offsets, the offset of the next record.</summary>
    public required Offset Offset { get; init; }

    /// <summary>How many offsets it takes: a batch's last offset delta + 1, otherwise 0.</summary>
    public int OffsetSpan { get; init; }

    /// <summary>The highest timestamp in the batch, or −1.</summary>
    public long MaxTimestamp { get; init; }

    public required WriterMark Mark { get; init; }
}
