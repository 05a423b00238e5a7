using System.Buffers.Binary;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The payload of a log-start entry, little-endian: the first index that must be kept, and the log start offset. The
/// offset may be inside a batch. The index is at or before that batch, and keeps every entry that a replica still needs
/// to catch up by appends.
/// </summary>
internal static class LogStartPayload
{
    public const int Size = 2 * sizeof(long);

    public static void Write(Span<byte> into, LogIndex index, Offset offset)
    {
        BinaryPrimitives.WriteInt64LittleEndian(into, index.Value);
        BinaryPrimitives.WriteInt64LittleEndian(into[sizeof(long)..], offset.Value);
    }

    public static (LogIndex Index, Offset Offset) Read(in LogEntry entry) => Read(entry.Payload.Span);

    public static (LogIndex Index, Offset Offset) Read(ReadOnlySpan<byte> payload) => (
        new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(payload)),
        new Offset(BinaryPrimitives.ReadInt64LittleEndian(payload[sizeof(long)..])));
}
