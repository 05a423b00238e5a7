namespace Broker.Server.Queues.State;

/// <param name="Id">A hash of the record's message id.</param>
internal readonly record struct IdentifiedRecord(long Offset, UInt128 Id, long Timestamp)
{
    /// <summary>Set if it came through a delayed exchange.</summary>
    public DelayStamp? Delay { get; init; }
}

/// <summary>
/// The message ids within a group's deduplication window. Each leader derives them from the log
/// (docs/design/queue-engine.md). Time is the largest timestamp so far, so the time of writing counts, also in a
/// backlog. One timestamp in the future stops that time, so a repeat's own timestamp must be within the window too. Not
/// thread-safe.
/// </summary>
internal sealed class RecentIds
{
    /// <summary>A record may be stored this long after its timestamp.</summary>
    public const int MaxLatenessMs = 60_000;

    /// <summary>This many are kept, however short memory is.</summary>
    public const int Guaranteed = 128;

    public const int EntriesPerId = 2;

    private readonly Dictionary<UInt128, (long Offset, long Timestamp)> _firsts = [];
    private readonly Queue<(long Offset, UInt128 Id, long Timestamp)> _byAge = [];

    /// <summary>The <see cref="DelayStamp.End"/> of the ids that came through a delayed exchange.</summary>
    private readonly Dictionary<UInt128, long> _delayEnds = [];
    private long _time;

    public long WindowMs { get; set; }

    public int Limit { get; set; } = int.MaxValue;

    /// <summary>The records below it are examined. Negative until the start of the window is found.</summary>
    public long End { get; set; } = -1;

    /// <summary>No remembered record is below this offset.</summary>
    public long First => _byAge.TryPeek(out var oldest) ? oldest.Offset : Math.Max(End, 0);

    public int Count => _byAge.Count;

    /// <summary>The uptime at which <see cref="Limit"/> last shortened the window.</summary>
    public long? LastEviction { get; private set; }

    /// <summary>Returns whether the record repeats an id. Call it in offset order.</summary>
    /// <param name="isDroppable">Otherwise it may have been delivered, so it starts a new window.</param>
    /// <param name="isUndelivered">Whether the record at an offset is waiting for its first delivery.</param>
    public bool Repeats(
        in IdentifiedRecord record, bool isDroppable, Func<long, bool> isUndelivered, long now, long uptime)
    {
        Advance(Math.Min(record.Timestamp, now), uptime);

        // Consumers retry a message by delaying a copy of it. That is no repeat, so a delayed message is dropped only
        // if it was published before any consumer can have seen the first one.
        if (isDroppable && _firsts.TryGetValue(record.Id, out var first) && AreClose(first.Timestamp, record.Timestamp)
            && (record.Delay is not { } stamp || isUndelivered(first.Offset)
                || stamp.Offset < _delayEnds.GetValueOrDefault(record.Id)))
        {
            return true;
        }

        // A finished record may be a repeat that an earlier leader dropped, which no consumer has seen.
        if (record.Delay is { End: var end })
            _delayEnds[record.Id] = isDroppable ? end : 0;
        _firsts[record.Id] = (record.Offset, record.Timestamp);
        _byAge.Enqueue((record.Offset, record.Id, _time));
        return false;
    }

    /// <summary>Returns, for each id, whether a record with it would be dropped at this time.</summary>
    public bool[] Find(UInt128[] ids, long now)
    {
        long expired = _byAge.TakeWhile(each => each.Timestamp <= Math.Max(_time, now) - WindowMs)
            .Select(each => each.Offset).LastOrDefault(-1);
        return Array.ConvertAll(ids, id =>
            _firsts.TryGetValue(id, out var first) && first.Offset > expired && AreClose(first.Timestamp, now));
    }

    /// <summary>Forgets the ids that have left the window, and the oldest ones beyond the limit.</summary>
    public void Advance(long time, long uptime)
    {
        _time = Math.Max(_time, time);
        while (_byAge.TryPeek(out var oldest) && (oldest.Timestamp <= _time - WindowMs || Count > Limit))
        {
            LastEviction = oldest.Timestamp <= _time - WindowMs ? LastEviction : uptime;
            if (_firsts[_byAge.Dequeue().Id].Offset == oldest.Offset && _firsts.Remove(oldest.Id))
                _delayEnds.Remove(oldest.Id);
        }

        if (_byAge.Capacity > (4L * Count) + Guaranteed)
        {
            _byAge.TrimExcess();
            _firsts.TrimExcess();
            _delayEnds.TrimExcess();
        }
    }

    private bool AreClose(long first, long second) => Int128.Abs((Int128)first - second) < WindowMs;
}
