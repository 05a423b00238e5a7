using System.Buffers.Binary;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The extent of a compacted segment, stored in its own header. Its successor's header cannot provide it, because that
/// describes the file from before the compaction.
/// </summary>
/// <param name="Generation">How often its entries were compacted; part of the file's name.</param>
/// <param name="LastIndex">The last index that an entry or a hole in it covers.</param>
/// <param name="NextOffset">The offset after its last frame.</param>
/// <param name="Length">Where its last frame ends.</param>
/// <param name="MaxTimestamp">The highest timestamp in it, or −1.</param>
/// <param name="CleanTo">
/// Its records were compacted against all keys up to this index, which may be within or after the segment.
/// </param>
/// <param name="Touched">
/// Entries above this index are unchanged. It is at least <paramref name="CleanTo"/>, and higher if an earlier,
/// unfinished pass got further.
/// </param>
internal sealed record CleanedRange(
    int Generation,
    LogIndex LastIndex,
    Offset NextOffset,
    long Length,
    long MaxTimestamp,
    LogIndex CleanTo,
    LogIndex Touched)
{
    public const int Size = 56;

    /// <summary>The last index in this segment that compaction may have changed.</summary>
    public LogIndex LastCleaned => LogIndex.Min(Touched, LastIndex);

    public void Write(Span<byte> into)
    {
        BinaryPrimitives.WriteInt32LittleEndian(into, Generation);
        BinaryPrimitives.WriteInt64LittleEndian(into[8..], LastIndex.Value);
        BinaryPrimitives.WriteInt64LittleEndian(into[16..], NextOffset.Value);
        BinaryPrimitives.WriteInt64LittleEndian(into[24..], Length);
        BinaryPrimitives.WriteInt64LittleEndian(into[32..], MaxTimestamp);
        BinaryPrimitives.WriteInt64LittleEndian(into[40..], CleanTo.Value);
        BinaryPrimitives.WriteInt64LittleEndian(into[48..], Touched.Value);
    }

    public static CleanedRange Read(ReadOnlySpan<byte> from) => new(
        BinaryPrimitives.ReadInt32LittleEndian(from),
        new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(from[8..])),
        new Offset(BinaryPrimitives.ReadInt64LittleEndian(from[16..])),
        BinaryPrimitives.ReadInt64LittleEndian(from[24..]),
        BinaryPrimitives.ReadInt64LittleEndian(from[32..]),
        new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(from[40..])),
        new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(from[48..])));
}
