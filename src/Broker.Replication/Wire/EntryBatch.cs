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

    public static EntryBatch Rent() => Pool.TryTake() ?? new();

    /// <summary>
    /// Splits the frame's payload into entries, and takes ownership of the frame if they match the message: consecutive
    /// indexes, the stated term and valid checksums. If it returns false, the caller still owns the frame.
    /// </summary>
    public bool TryTake(in ReceivedFrame frame, in RaftMessage message)
    {
        int at = frame.PayloadStart;
        long claimed = message.LastIndex.Value - message.PrevIndex.Value;
        _entries.EnsureCapacity((int)Math.Clamp(claimed, 0, (frame.Length - at) / EntryFrame.HeaderSize));
        for (long index = message.PrevIndex.Value + 1; index <= message.LastIndex.Value; index++)
        {
            if (EntryFrame.TryRead(frame.Buffer, at, frame.Length - at, out LogEntry entry) != FrameStatus.Ok
                || entry.Index.Value != index || entry.Term != message.EntriesTerm
                || entry.Kind == EntryKind.Hole)
            {
                _entries.Clear();
                return false;
            }

            _entries.Add(entry);
            at += entry.Length;
        }

        if (at != frame.Length)
        {
            _entries.Clear();
            return false;
        }

        _buffer = frame.Buffer;
        Bytes = frame.Buffer.Capacity;
        return true;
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
