using System.Buffers.Binary;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The frame that replaces consecutive entries that compaction removed. It has the index and offset of the first of
/// them, their number of indexes as its payload, and their number of offsets as its span. All of them had its term.
/// </summary>
internal static class HoleFrame
{
    public const int Size = EntryFrame.HeaderSize + sizeof(long);

    public static LogEntry Write(
        SharedBuffer into, int start, LogIndex first, LogIndex last, Term term, Offset offset, int span)
    {
        BinaryPrimitives.WriteInt64LittleEndian(into.Span[(start + EntryFrame.HeaderSize)..], last - first + 1);
        var header = new EntryHeader
        {
            Index = first,
            Term = term,
            Kind = EntryKind.Hole,
            Offset = offset,
            OffsetSpan = span,
            MaxTimestamp = -1,
            Mark = default,
        };
        return EntryFrame.Seal(into, start, sizeof(long), header);
    }

    /// <summary>The last index that the hole covers; less than its first index if the frame is malformed.</summary>
    public static LogIndex LastIndexOf(in LogEntry hole) => hole.Length == Size
        ? hole.Index + (BinaryPrimitives.ReadInt64LittleEndian(hole.Payload.Span) - 1)
        : hole.Index - 1;
}
