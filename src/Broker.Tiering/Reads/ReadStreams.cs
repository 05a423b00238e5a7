using Broker.Model;

namespace Broker.Tiering.Reads;

/// <summary>
/// Recognizes sequential readers by their offsets, and sizes their read-ahead. A window grows only when its reader
/// has to wait, so a slow reader holds little memory. Thread-safe.
/// </summary>
internal sealed class ReadStreams(TimeProvider time)
{
    private const int MaxStreams = 4096;
    private const int Growth = 8;

    /// <summary>Twice the downloads in flight, so that one slow response does not stop the next requests.</summary>
    private const int MaxWindow = 2 * DownloadCache.MaxReadAheadsInFlight;

    private readonly Lock _gate = new();
    private readonly Dictionary<PartitionId, List<Reader>> _readers = [];
    private int _count;

    public int Count => Volatile.Read(ref _count);

    /// <summary>Records a read, and returns how many downloads should be ahead of it.</summary>
    public int Advance(PartitionId partition, Offset from, Offset next, bool mustWait)
    {
        lock (_gate)
        {
            if (FindOrAdd(partition, from) is not { } reader)
                return 0;

            if (mustWait && reader.WaitedAt != from)
            {
                reader.Window = Math.Min(reader.Window * Growth, MaxWindow);
                reader.WaitedAt = from;
            }

            (reader.From, reader.Next, reader.LastUse) = (from, next, time.GetTimestamp());
            return reader.Window;
        }
    }

    public void Expire()
    {
        lock (_gate)
        {
            foreach ((PartitionId partition, List<Reader> readers) in _readers)
            {
                _count -= readers.RemoveAll(each => time.GetElapsedTime(each.LastUse) >= DownloadCache.Reservation);
                if (readers.Count == 0)
                    _readers.Remove(partition);
            }
        }
    }

    private Reader? FindOrAdd(PartitionId partition, Offset from)
    {
        // A queue continues within its last read, and a consumer at the end of it.
        List<Reader>? readers = _readers.GetValueOrDefault(partition);
        Reader? reader = readers?.Find(each => each.From <= from && from <= each.Next);
        if (reader is not null || _count == MaxStreams)
            return reader;

        if (readers is null)
            _readers.Add(partition, readers = []);
        readers.Add(reader = new Reader { WaitedAt = from });
        _count++;
        return reader;
    }

    private sealed class Reader
    {
        public Offset From { get; set; }

        public Offset Next { get; set; }

        public Offset WaitedAt { get; set; }

        public int Window { get; set; } = 2;

        public long LastUse { get; set; }
    }
}
