namespace Broker.Storage;

/// <summary>
/// Finds the real age of segments. Older brokers copied a compressed batch's max timestamp into the frame without
/// checking it, and some clients leave it unset, so the frames and the index can understate a segment's timestamps.
/// Segments are read only when that could change a result. Any thread.
/// </summary>
internal sealed class RecordTimes
{
    private const int Samples = 32;
    private const long AlwaysScannedBytes = 16 << 20;
    private const long FileTimeToleranceMs = 5000;

    /// <summary>How far ahead of the broker's clock a lookup expects records with an unset max timestamp.</summary>
    private const long ClockSkewMs = 3_600_000;

    private readonly LogFiles _files;
    private readonly LogState _state;
    private readonly Func<ReadOnlyMemory<byte>, long>? _maxTimestampOf;

    /// <summary>Call after recovery. Estimates the time of each segment's last append.</summary>
    public RecordTimes(LogResources resources, LogFiles files, LogState state)
    {
        (_files, _state, _maxTimestampOf) = (files, state, resources.MaxTimestampOf);
        Segment[] segments = state.Segments;
        for (int i = 0; i < segments.Length; i++)
        {
            Segment segment = segments[i];
            long closed = i + 1 < segments.Length ? segments[i + 1].Header.CreatedAt : files.Now;
            long written = resources.FileSystem.LastWriteTime(segment.Path) ?? closed;

            // File times come from the system clock. A write before the segment's creation shows that it was wrong.
            if (written < segment.Header.CreatedAt - FileTimeToleranceMs)
                written = closed;
            segment.Times.LastAppend = Math.Max(segment.Header.CreatedAt, Math.Min(written, closed));
            segment.Times.IsRecovered = !segment.IsEmpty;
        }
    }

    /// <summary>
    /// The time from which retention counts: the largest record timestamp, or the last append if timestamps are
    /// missing, unverified or still in the future. Memory only; call under the log's gate.
    /// </summary>
    public long NewestTime(Segment segment)
    {
        TimestampScan? scan = CurrentScan(segment);
        long newest = scan?.MaxTimestamp ?? segment.MaxTimestamp;
        long appended = Math.Max(segment.Times.LastAppend, segment.Header.CreatedAt);
        if (newest < 0 || newest > _files.Now)
            return appended;
        return (scan?.HasUntimed ?? MayUnderstate(segment)) ? Math.Max(newest, appended) : newest;
    }

    /// <summary>The first retained segment, if only a scan can show whether it has expired. Memory only.</summary>
    public Segment? FirstUnverified(long olderThan)
    {
        lock (_state.Gate)
        {
            Segment? kept = Array.Find(_state.Segments, segment => NewestTime(segment) >= olderThan);
            return kept is { MaxTimestamp: >= 0 } && kept.MaxTimestamp < olderThan && MayUnderstate(kept)
                && CurrentScan(kept) is null ? kept : null;
        }
    }

    /// <summary>Whether the index has the real timestamps before a position. Call under the log's gate.</summary>
    public bool IsExactBefore(Segment segment, long position) => !segment.Times.HasUnset
        && (!MayUnderstate(segment) || (segment.Times.Scan is { HasUntimed: false } scan
            && scan.Truncations == _state.Truncations && scan.End.Position >= position));

    /// <summary>Whether records at or after the timestamp are missing from the segment's index. May read it.</summary>
    public bool HasUnindexed(Segment segment, long timestamp)
    {
        SegmentTimes times = segment.Times;
        if (!MayUnderstate(segment) || times.LastAppend + ClockSkewMs < timestamp)
            return false;
        if (!times.HasUnset && !times.IsSampled)
            times.IsSampled = segment.Length <= AlwaysScannedBytes ? TryScan(segment) : TrySample(segment);
        return times.HasUnset && (!TryScan(segment) || times.Scan!.MaxTimestamp >= timestamp);
    }

    public long MaxTimestampOf(in LogEntry entry) => entry.Kind is EntryKind.Data && _maxTimestampOf is not null
        ? _maxTimestampOf(entry.Payload)
        : entry.MaxTimestamp;

    /// <summary>Extends the segment's scan to its end. False if it was deleted, truncated or is corrupt.</summary>
    public bool TryScan(Segment segment)
    {
        TimestampScan scan;
        long end;
        lock (_state.Gate)
        {
            if (CurrentScan(segment) is not null)
                return true;
            if (segment.LastIndex > _state.Written)
                return false;
            end = segment.Length;
            scan = segment.Times.Scan is { } earlier && earlier.Truncations == _state.Truncations
                ? earlier
                : new TimestampScan(segment.Beginning, _state.Truncations, -1, HasUntimed: false);
        }

        try
        {
            using FileLease lease = _files.Lease(segment.Path);
            using var cursor = new FrameCursor(lease.File, scan.End, end);
            (long max, bool hasUntimed) = (scan.MaxTimestamp, scan.HasUntimed);
            while (cursor.TryStep())
            {
                long timestamp = Inspect(segment, cursor.Entry);
                max = Math.Max(max, timestamp);
                hasUntimed |= timestamp < 0 && cursor.Entry.HasRecords;
            }

            segment.Times.Scan = scan with { End = cursor.Here, MaxTimestamp = max, HasUntimed = hasUntimed };
            return cursor.Position == end;
        }
        catch (StorageException)
        {
            return false;
        }
    }

    // Reading every large segment in full would make the first lookups after each restart take minutes.
    private bool TrySample(Segment segment)
    {
        try
        {
            SegmentIndex index = segment.Index ?? _files.LoadIndex(segment);
            using FileLease lease = _files.Lease(segment.Path);
            for (long i = 0; i <= Samples && !segment.Times.HasUnset; i++)
            {
                IndexRecord start;
                lock (_state.Gate)
                    start = index.Count == 0 ? segment.Beginning : index[(int)(i * (index.Count - 1) / Samples)];
                using var cursor = new FrameCursor(lease.File, start, segment.Length, FrameCursor.ShortPiece);
                while (cursor.Position < start.Position + SegmentIndex.Spacing && cursor.TryStep())
                    Inspect(segment, cursor.Entry);
            }

            return true;
        }
        catch (StorageException)
        {
            return false;
        }
    }

    private long Inspect(Segment segment, in LogEntry entry)
    {
        long timestamp = MaxTimestampOf(entry);
        if (timestamp > entry.MaxTimestamp)
            segment.Times.HasUnset = true;
        return timestamp;
    }

    private bool MayUnderstate(Segment segment) =>
        _maxTimestampOf is not null && (segment.Times.IsRecovered || segment.Times.HasUnset);

    private TimestampScan? CurrentScan(Segment segment) => segment.Times.Scan is { } scan
        && scan.Truncations == _state.Truncations && scan.End.Position == segment.Length ? scan : null;
}
