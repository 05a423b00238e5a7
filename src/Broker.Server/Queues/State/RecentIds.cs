namespace Broker.Server.Queues.State;

/// <param name="Id">A hash of the record's message id.</param>
internal readonly record struct IdentifiedRecord(long Offset, UInt128 Id, long Timestamp);

/// <summary>
/// The message ids within a group's deduplication window. Each leader derives them from the log (decision 0126). Time
/// is the largest timestamp so far, so the time of writing counts, also in a backlog. Not thread-safe.
/// </summary>
internal sealed class RecentIds
{
    /// <summary>A record may be stored this long after its timestamp.</summary>
    public const int MaxLatenessMs = 60_000;

    /// <summary>This many are kept, however short memory is.</summary>
    public const int Guaranteed = 128;

    public const int EntriesPerId = 2;

    private readonly Dictionary<UInt128, long> _offsets = [];
    private readonly Queue<IdentifiedRecord> _byAge = [];
    private long _time;

    public long WindowMs { get; set; }

    public int Limit { get; set; } = int.MaxValue;

    /// <summary>The records below it are examined. Negative until the start of the window is found.</summary>
    public long End { get; set; } = -1;

    /// <summary>No remembered record is below this offset.</summary>
    public long First => _byAge.TryPeek(out IdentifiedRecord oldest) ? oldest.Offset : Math.Max(End, 0);

    public int Count => _byAge.Count;

    /// <summary>The uptime at which <see cref="Limit"/> last shortened the window.</summary>
    public long? LastEviction { get; private set; }

    /// <summary>Returns whether the record repeats an id. Call it in offset order.</summary>
    /// <param name="isDroppable">Otherwise it may have been delivered, so it starts a new window.</param>
    public bool Repeats(in IdentifiedRecord record, bool isDroppable, long uptime)
    {
        Advance(record.Timestamp, uptime);
        if (isDroppable && _offsets.ContainsKey(record.Id))
            return true;
        _offsets[record.Id] = record.Offset;
        _byAge.Enqueue(record with { Timestamp = _time });
        return false;
    }

    /// <summary>Forgets the ids that have left the window, and the oldest ones beyond the limit.</summary>
    public void Advance(long time, long uptime)
    {
        _time = Math.Max(_time, time);
        while (_byAge.TryPeek(out IdentifiedRecord oldest) && (oldest.Timestamp <= _time - WindowMs || Count > Limit))
        {
            LastEviction = oldest.Timestamp <= _time - WindowMs ? LastEviction : uptime;
            if (_offsets[_byAge.Dequeue().Id] == oldest.Offset)
                _offsets.Remove(oldest.Id);
        }

        if (_byAge.Capacity > (4L * Count) + Guaranteed)
        {
            _byAge.TrimExcess();
            _offsets.TrimExcess();
        }
    }
}
