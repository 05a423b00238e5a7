using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// A segment's sparse index in memory, for searches by index, offset, timestamp and position. Guarded by the log's gate
/// while the segment is active, and immutable afterwards.
/// </summary>
internal sealed class SegmentIndex
{
    /// <summary>The bytes between two points, which bounds how much a search has to scan.</summary>
    public const int Spacing = 32 << 10;

    private IndexRecord[] _records = [];

    public int Count { get; private set; }

    public long Bytes => (long)_records.Length * IndexRecord.Size;

    /// <summary>The trims of the <see cref="IndexBudget"/> since the last search. A lost update is harmless.</summary>
    public int Age { get; set; }

    public IndexRecord this[int at] => _records[at];

    public void Add(in IndexRecord record)
    {
        if (Count == _records.Length)
            Array.Resize(ref _records, Math.Max(1, Count * 2));
        _records[Count++] = record;
    }

    /// <summary>Drops the points at and above an index.</summary>
    public void TruncateFrom(LogIndex index)
    {
        while (Count > 0 && _records[Count - 1].Index >= index)
            Count--;
    }

    /// <summary>The last point at or below an index, or −1.</summary>
    public int FloorByIndex(LogIndex index) =>
        LastWhere(static (record, key) => record.Index.Value <= key, index.Value);

    /// <summary>The last point at or below an offset, or −1.</summary>
    public int FloorByOffset(Offset offset) =>
        LastWhere(static (record, key) => record.Offset.Value <= key, offset.Value);

    /// <summary>The last point at or below a position, or −1.</summary>
    public int FloorByPosition(long position) => LastWhere(static (record, key) => record.Position <= key, position);

    /// <summary>The last point before which all timestamps are lower, where a search by time starts; or −1.</summary>
    public int FloorByTimestamp(long timestamp) =>
        LastWhere(static (record, key) => record.MaxTimestampBefore < key, timestamp);

    private int LastWhere(Func<IndexRecord, long, bool> holds, long key)
    {
        Age = 0;
        int low = -1, high = Count - 1;
        while (low < high)
        {
            int middle = low + ((high - low + 1) / 2);
            if (holds(_records[middle], key))
                low = middle;
            else
                high = middle - 1;
        }

        return low;
    }
}
