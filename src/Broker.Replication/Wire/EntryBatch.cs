using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>The verified entries of one received AppendEntries. Owns the receive buffer that holds them.</summary>
internal sealed class EntryBatch
{
    private const int MaxPooled = 256;
    private const int MaxPooledEntries = 64;

    private static readonly StripedPool<EntryBatch> Pool = new(MaxPooled);

    private readonly List<LogEntry> _entries = [];
    private SharedBuffer? _buffer;

    /// <summary>The batch's size in memory.</summary>
    public int Bytes { get; private set; }

    public int Count => _entries.Count;

    public LogEntry this[int at] => _entries[at];

    /// <summary>
    /// Splits the frame's payload into entries, and retains its buffer. Returns null unless the entries are valid and
    /// match the message: consecutive indexes and offsets, and the stated term.
    /// </summary>
    public static EntryBatch? TryRead(in ReceivedFrame frame, in RaftMessage message, MessageValidator validator)
    {
        EntryBatch batch = Pool.TryTake() ?? new();
        List<LogEntry> entries = batch._entries;
        int at = frame.PayloadStart;
        long claimed = message.LastIndex.Value - message.PrevIndex.Value;
        entries.EnsureCapacity((int)Math.Min(claimed, (frame.Length - at) / EntryFrame.HeaderSize));
        for (long index = message.PrevIndex.Value + 1; index <= message.LastIndex.Value; index++)
        {
            if (!validator.TryRead(frame.Buffer, at, frame.Length - at, out LogEntry entry)
                || entry.Index.Value != index || entry.Term != message.EntriesTerm
                || (entries.Count > 0 && entry.Offset != entries[^1].NextOffset))
            {
                return null;
            }

            entries.Add(entry);
            at += entry.Length;
        }

        if (at != frame.Length)
            return null;

        frame.Buffer.Retain();
        (batch._buffer, batch.Bytes) = (frame.Buffer, frame.Buffer.Capacity);
        return batch;
    }

    /// <summary>Releases the buffer, and returns the batch to its pool. Call it once, and last.</summary>
    public void Release()
    {
        _entries.Clear();
        _buffer!.Release();
        _buffer = null;
        Bytes = 0;
        if (_entries.Capacity <= MaxPooledEntries)
            Pool.TryAdd(this);
    }
}
