using System.Buffers;
using System.Buffers.Binary;
using Broker.Metadata;
using Broker.Model;
using Broker.Storage;

namespace Broker.Server.Partitions.Fencing;

/// <summary>
/// Stops the writes to a partition while its queue is checked and deleted. The fence is an entry of the partition's
/// log, so it binds every later leader, however old that broker's metadata is. It holds the metadata index of the
/// deletion, and is lifted once this broker's image shows that the deletion was rolled back. Only the group's loop
/// uses it.
/// </summary>
internal sealed class WriteFence(TopicId topic, Func<ClusterImage> image)
{
    public const string Message = "The queue is being deleted. Writes resume if it turns out not to be empty.";

    /// <summary>Distinct from the first byte of every other checkpoint.</summary>
    private const byte CheckpointVersion = 0x53;

    // 0 without a fence. It survives a truncation of its entry, which only stops writes until the deletion ends.
    private long _deletion;

    public bool IsUp()
    {
        if (_deletion != 0 && IsRolledBack(image()))
            _deletion = 0;
        return _deletion != 0;
    }

    public void Appended(in LogEntry entry) =>
        _deletion = Math.Max(_deletion, BinaryPrimitives.ReadInt64LittleEndian(entry.Payload.Span));

    /// <summary>Writes nothing without a fence.</summary>
    public void WriteCheckpoint(IBufferWriter<byte> into)
    {
        if (!IsUp())
            return;
        Span<byte> bytes = into.GetSpan(1 + sizeof(long));
        bytes[0] = CheckpointVersion;
        BinaryPrimitives.WriteInt64LittleEndian(bytes[1..], _deletion);
        into.Advance(1 + sizeof(long));
    }

    /// <summary>Returns the rest of the checkpoint.</summary>
    public ReadOnlySpan<byte> Restore(ReadOnlySpan<byte> checkpoint)
    {
        if (checkpoint is not [CheckpointVersion, .. { Length: >= sizeof(long) } rest])
            return checkpoint;
        _deletion = BinaryPrimitives.ReadInt64LittleEndian(rest);
        return rest[sizeof(long)..];
    }

    private bool IsRolledBack(ClusterImage current) => current.Index >= _deletion
        && current.FindTopic(topic) is not null
        && current.DeletingQueues.All(each => each.Deletion!.Index != _deletion);
}
