using System.Buffers.Binary;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Records how far the vote journal and each log were acknowledged, outside those files, so that recovery notices a
/// file that lost its end. Written before every acknowledgement but not flushed with it: the values are exact after a
/// process crash and may be stale after a power loss. Losing this file loses no data. Thread-safe.
/// </summary>
/// <remarks>
/// Slots of 32 bytes, little-endian: a GUID, an int32, an int64 and their CRC-32C. Slot 0 holds the incarnation and the
/// journal's generation and last block. Every other slot holds a topic id, a partition and a log index.
/// </remarks>
internal sealed class ProgressFile(IFileSystem fileSystem, string directory, Incarnation incarnation) : IDisposable
{
    private const int SlotSize = 32;
    private const int ChecksumAt = 28;

    private readonly string _path = Path.Combine(directory, "progress");
    private readonly Lock _gate = new();
    private readonly Dictionary<PartitionId, (int Slot, LogIndex Index)> _logs = [];
    private readonly Stack<int> _free = new();
    private IFile? _file;
    private int _slots = 1;

    /// <summary>Reads the file and returns the last journal block that is known to have been flushed.</summary>
    /// <param name="generation">
    /// The journal's generation. Indexes recorded under another one are ignored: a version that does not maintain this
    /// file has run since.
    /// </param>
    /// <param name="exists">Whether the journal knows a partition; the slots of other partitions are reused.</param>
    public (long Generation, long Sequence) Load(long generation, Func<PartitionId, bool> exists)
    {
        if (!fileSystem.FileExists(_path))
            return default;

        using IFile file = fileSystem.Open(_path, FileMode.Open);
        byte[] bytes = new byte[file.Length];
        int slots = file.Read(bytes, 0) / SlotSize;
        if (slots == 0 || Decode(bytes) is not { } journal || journal.Id != incarnation.Value)
            return default;

        for (; journal.Number == generation && _slots < slots; _slots++)
        {
            (Guid topic, int partition, long index) = Decode(bytes.AsSpan(_slots * SlotSize)) ?? (Guid.Empty, -1, 0);
            var group = new PartitionId(new TopicId(topic), partition);
            if (!exists(group) || !_logs.TryAdd(group, (_slots, new LogIndex(index))))
                _free.Push(_slots);
        }

        return (journal.Number, journal.Value);
    }

    /// <summary>The last index that a log may have acknowledged; null if there is no record of it.</summary>
    public LogIndex? Find(PartitionId group)
    {
        lock (_gate)
            return _logs.TryGetValue(group, out (int Slot, LogIndex Index) known) ? known.Index : null;
    }

    public void RecordLog(PartitionId group, LogIndex index)
    {
        lock (_gate)
        {
            using LockMeter.Hold hold = LockMeter.Progress.Measure();
            if (!_logs.TryGetValue(group, out (int Slot, LogIndex Index) known))
                known.Slot = _free.Count > 0 ? _free.Pop() : _slots++;
            else if (known.Index == index)
                return;

            _logs[group] = (known.Slot, index);
            WriteSlot(known.Slot, group.Topic.Value, group.Index, index.Value);
        }
    }

    /// <summary>Raises a log's recorded index. Does nothing if the log has no record.</summary>
    public void RaiseLog(PartitionId group, LogIndex index)
    {
        lock (_gate)
        {
            if (Find(group) < index)
                RecordLog(group, index);
        }
    }

    /// <summary>Call after a journal block is flushed.</summary>
    public void RecordBlock(long generation, long sequence)
    {
        lock (_gate)
            WriteSlot(0, incarnation.Value, (int)generation, sequence);
    }

    /// <summary>Call after the first block of a generation is flushed. Rewrites and flushes the whole file.</summary>
    public void RecordGeneration(long generation)
    {
        lock (_gate)
        {
            try
            {
                _file ??= fileSystem.Open(_path, FileMode.OpenOrCreate);
            }
            catch (StorageFullException)
            {
                // The broker must start on a full disk. The next generation tries again.
                return;
            }

            byte[] bytes = new byte[Math.Max(_file.Length, _slots * SlotSize)];
            foreach ((PartitionId group, (int slot, LogIndex index)) in _logs)
                Encode(bytes.AsSpan(slot * SlotSize), group.Topic.Value, group.Index, index.Value);

            // Slot 0 last: it must not vouch for stale slots if the process dies in between.
            Write(bytes.AsSpan(SlotSize), SlotSize);
            WriteSlot(0, incarnation.Value, (int)generation, 0);
        }

        _file.Flush();
    }

    /// <summary>Frees the slot of a deleted partition, without I/O.</summary>
    public void Forget(PartitionId group)
    {
        lock (_gate)
        {
            if (_logs.Remove(group, out (int Slot, LogIndex Index) known))
                _free.Push(known.Slot);
        }
    }

    public void Dispose() => _file?.Dispose();

    private void WriteSlot(int slot, Guid id, int number, long value)
    {
        Span<byte> bytes = stackalloc byte[SlotSize];
        Encode(bytes, id, number, value);
        Write(bytes, (long)slot * SlotSize);
    }

    private void Write(ReadOnlySpan<byte> bytes, long position)
    {
        if (_file is null || bytes.IsEmpty)
            return;

        try
        {
            _file.Write(bytes, position);
        }
        catch (StorageException)
        {
            // A missing slot makes recovery cautious; a stale slot would be trusted.
            if (position < _file.Length)
                _file.SetLength(position);
        }
    }

    private static void Encode(Span<byte> slot, Guid id, int number, long value)
    {
        id.TryWriteBytes(slot, bigEndian: true, out _);
        BinaryPrimitives.WriteInt32LittleEndian(slot[16..], number);
        BinaryPrimitives.WriteInt64LittleEndian(slot[20..], value);
        BinaryPrimitives.WriteUInt32LittleEndian(slot[ChecksumAt..], Crc32C.Compute(slot[..ChecksumAt]));
    }

    private static (Guid Id, int Number, long Value)? Decode(ReadOnlySpan<byte> slot) =>
        BinaryPrimitives.ReadUInt32LittleEndian(slot[ChecksumAt..]) == Crc32C.Compute(slot[..ChecksumAt])
            ? (new Guid(slot[..16], bigEndian: true), BinaryPrimitives.ReadInt32LittleEndian(slot[16..]),
                BinaryPrimitives.ReadInt64LittleEndian(slot[20..]))
            : null;
}
