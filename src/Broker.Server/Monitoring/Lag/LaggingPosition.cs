namespace Broker.Server.Monitoring.Lag;

/// <summary>A consumer group's position in a partition, for as long as it is before the end. Not thread-safe.</summary>
internal sealed class LaggingPosition
{
    public const long NoCommit = -1;

    private const long MinReadIntervalMs = 4_000;
    private const long FailedReadIntervalMs = 30_000;
    private const long LongWaitMs = 60_000;

    /// <summary>A commit that follows a transaction's last record leaves its marker.</summary>
    private const long MarkerOffsets = 1;

    private long _committed = NoCommit;

    /// <summary>The offsets from the commit to here hold only transaction markers and aborted records.</summary>
    private long _firstRecord;
    private long _movedAt;
    private long? _arrivedAt;

    /// <summary>How much older than its arrival the timestamp of the last record read was.</summary>
    private long _skewMs;
    private long _readAt = long.MinValue / 2;
    private long _requested = -1;
    private long _dated = -1;
    private StallClock _stall;

    /// <summary>The first offset that may have an unprocessed record.</summary>
    public long Offset { get; private set; } = -1;

    public bool IsWaiting { get; private set; }

    public bool HasCommit => _committed != NoCommit;

    public long StalledMs => _stall.ElapsedMs;

    /// <summary>The offsets between the commit and the log start.</summary>
    public long Skipped { get; private set; }

    /// <summary>Retention explains the skipped offsets. Otherwise a request has deleted them.</summary>
    public bool HasExpired { get; private set; }

    /// <param name="stepMs">The time since the previous update.</param>
    public void Update(long now, long stepMs, SampledLog log, long committed, bool hasMembers)
    {
        OffsetRanges.Bounds bounds = log.Bounds!;
        bool hasMoved = committed != _committed;
        if (hasMoved)
        {
            // A marker that was deleted before this broker could read it looks like a skipped record.
            bool mayBeMarker = Offset < 0 && bounds.Start - committed == MarkerOffsets;
            (_committed, _firstRecord, _dated) = (committed, mayBeMarker ? bounds.Start : committed, -1);
        }

        bool wasWaiting = IsWaiting;
        Skipped = HasCommit ? log.Gaps.Distance(_firstRecord, bounds.Start) : 0;
        HasExpired = Skipped > 0 && (HasExpired || (bounds.Start > Offset && MayExpire(log.Retention)));
        Move(now, log);
        if (hasMoved || !wasWaiting || !IsWaiting)
            _stall = default;
        else
            _stall.Advance(stepMs, hasMembers);
    }

    public long? AgeMs(long now) => !IsWaiting ? 0 : _arrivedAt is { } at ? Math.Max(0, now - at) : null;

    public long? RetentionLeftMs(long now, SampledLog log) =>
        IsWaiting ? log.RetentionLeftMs(now, Offset, _arrivedAt - _skewMs) : null;

    /// <summary>
    /// Null unless the record at the position should be read, and otherwise a rank: the lowest is read first. A group
    /// that keeps up needs no read, because the arrival times date its records.
    /// </summary>
    public long? ReadRank(long now, SampledLog log)
    {
        if (!IsWaiting || _dated == Offset)
            return null;

        long dueAfterMs = _requested == Offset ? FailedReadIntervalMs
            : log.Arrivals.Of(Offset).Estimate is null ? MinReadIntervalMs
            : log.Bounds!.End - Offset == MarkerOffsets && now - _movedAt >= MinReadIntervalMs ? MinReadIntervalMs
            : now - _movedAt >= LongWaitMs || AgeMs(now) >= 5 * LongWaitMs ? LongWaitMs
            : long.MaxValue;
        return now - _readAt >= dueAfterMs ? _readAt : null;
    }

    /// <param name="found">Null if the leader could not read it.</param>
    public void ApplyRead(long now, SampledLog log, FirstRecord? found)
    {
        (_readAt, _requested) = (now, Offset);
        if (found is null)
            return;

        // Deleted offsets before the position are still skipped ones.
        if (Skipped == 0)
            _firstRecord = found.Offset;
        Move(now, log);
        if (!IsWaiting)
            _stall = default;
        if (!IsWaiting || found.Timestamp is not { } timestamp)
            return;

        Arrival arrival = log.Arrivals.Of(Offset);
        bool isPlausible = timestamp >= Math.Max(0, arrival.Earliest) && timestamp <= arrival.Latest;
        long arrivedAt = isPlausible ? timestamp : arrival.Estimate ?? arrival.Latest;
        (_dated, _arrivedAt, _skewMs) = (Offset, arrivedAt, timestamp < 0 ? 0 : Math.Max(0, arrivedAt - timestamp));
    }

    private bool MayExpire(RetentionLimits limits) =>
        limits.MaxBytes >= 0 || (limits.OlderThan >= 0 && _arrivedAt - _skewMs <= limits.OlderThan + LongWaitMs);

    private void Move(long now, SampledLog log)
    {
        long offset = log.Gaps.Skip(Math.Max(_firstRecord, log.Bounds!.Start));
        bool isWaiting = offset < log.Bounds.End;
        if (offset != Offset || !IsWaiting)
        {
            // Until the next read, an earlier record's time is an upper bound for the age.
            long? earlier = IsWaiting && offset > Offset ? _arrivedAt : null;
            (_movedAt, _arrivedAt) = (now, isWaiting ? log.Arrivals.Of(offset).Estimate ?? earlier : null);
        }

        (Offset, IsWaiting) = (offset, isWaiting);
    }
}
