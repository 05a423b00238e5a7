using System.Buffers;
using System.Buffers.Binary;
using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// The header before the state machine's state in a checkpoint. Little-endian: i64 negated layout version | i64 high
/// watermark | i64 index of the last committed configuration | i32 its size | the configuration. Layout 0 holds only
/// the high watermark, which is never negative.
/// </summary>
internal static class CheckpointHead
{
    private const long Layout = -1;
    private const int FixedSize = (3 * sizeof(long)) + sizeof(int);

    /// <summary>The state machine's part of a checkpoint.</summary>
    /// <exception cref="StorageException">The layout is unknown.</exception>
    public static ReadOnlySpan<byte> StateOf(ReadOnlySpan<byte> checkpoint) => Split(checkpoint, out _, out _);

    public static bool IsReadable(ReadOnlySpan<byte> checkpoint) =>
        BinaryPrimitives.TryReadInt64LittleEndian(checkpoint, out long layout)
        && (layout >= 0 || (layout == Layout && checkpoint.Length >= FixedSize
            && BinaryPrimitives.ReadUInt32LittleEndian(checkpoint[24..]) <= checkpoint.Length - FixedSize));

    internal static void Write(IBufferWriter<byte> into, Offset highWatermark, in ConfigurationEntry committed)
    {
        int size = ConfigurationCodec.SizeOf(committed.Configuration);
        Span<byte> head = into.GetSpan(FixedSize + size);
        BinaryPrimitives.WriteInt64LittleEndian(head, Layout);
        BinaryPrimitives.WriteInt64LittleEndian(head[8..], highWatermark.Value);
        BinaryPrimitives.WriteInt64LittleEndian(head[16..], committed.Index.Value);
        BinaryPrimitives.WriteInt32LittleEndian(head[24..], size);
        ConfigurationCodec.Encode(committed.Configuration, head[FixedSize..]);
        into.Advance(FixedSize + size);
    }

    /// <summary>Parses the header and returns the state machine's state.</summary>
    internal static ReadOnlySpan<byte> Split(
        ReadOnlySpan<byte> checkpoint, out Offset highWatermark, out ConfigurationEntry? committed)
    {
        committed = null;
        long layout = BinaryPrimitives.ReadInt64LittleEndian(checkpoint);
        if (layout >= 0)
        {
            highWatermark = new Offset(layout);
            return checkpoint[sizeof(long)..];
        }

        if (layout != Layout)
            throw new StorageException($"Checkpoint layout {-layout} is unsupported; expected {-Layout}.");

        highWatermark = new Offset(BinaryPrimitives.ReadInt64LittleEndian(checkpoint[8..]));
        var index = new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(checkpoint[16..]));
        int size = BinaryPrimitives.ReadInt32LittleEndian(checkpoint[24..]);
        if (ConfigurationCodec.TryDecode(checkpoint.Slice(FixedSize, size), out Configuration? configuration))
            committed = new ConfigurationEntry(index, configuration);
        return checkpoint[(FixedSize + size)..];
    }
}
