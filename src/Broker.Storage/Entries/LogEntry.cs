using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// One sealed entry, as a view of part of a <see cref="SharedBuffer"/>. The view holds no reference count: it is valid
/// only while the buffer is held, so code that stores it must retain the buffer.
/// </summary>
internal readonly struct LogEntry
{
    /// <summary>The size of a record batch's header.</summary>
    private const int EmptyBatchBytes = 61;

    public required SharedBuffer Buffer { get; init; }

    /// <summary>Where the frame begins in the buffer.</summary>
    public required int Start { get; init; }

    /// <summary>The length of the whole frame.</summary>
    public required int Length { get; init; }

    public required LogIndex Index { get; init; }

    public required Term Term { get; init; }

    public required EntryKind Kind { get; init; }

    public required Offset Offset { get; init; }

    public required int OffsetSpan { get; init; }

    public required long MaxTimestamp { get; init; }

    public required WriterMark Mark { get; init; }

    /// <summary>The entry's index or, for a hole, the last index that it covers.</summary>
    public LogIndex LastIndex => Kind is EntryKind.Hole ? HoleFrame.LastIndexOf(this) : Index;

    public Offset NextOffset => Offset + OffsetSpan;

    /// <summary>False also for the empty batches that fill an offset gap, or that compaction leaves.</summary>
    public bool HasRecords => Kind is EntryKind.Data && Length != EntryFrame.HeaderSize + EmptyBatchBytes;

    public ReadOnlyMemory<byte> Frame => Buffer.Memory.Slice(Start, Length);

    public ReadOnlyMemory<byte> Payload =>
        Buffer.Memory.Slice(Start + EntryFrame.HeaderSize, Length - EntryFrame.HeaderSize);

    public override string ToString() => $"{Kind} {Index} term {Term} at offset {Offset}+{OffsetSpan}, {Length} bytes";
}
