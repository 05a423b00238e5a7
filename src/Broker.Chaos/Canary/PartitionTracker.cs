namespace Broker.Chaos.Canary;

/// <summary>Totals of one partition, or of all.</summary>
/// <param name="Unverified">Acknowledged records that retention or the tracker's limit removed before a read.</param>
/// <param name="Pending">Acknowledged records that have not been read yet.</param>
/// <param name="Pause">How long writes have been failing or waiting; zero between writes.</param>
/// <param name="Unavailable">The total length of the pauses above the threshold.</param>
internal readonly record struct CanaryCounts(
    long Acknowledged,
    long Failed,
    long Verified,
    long Lost,
    long Duplicated,
    long Unverified,
    int Pending,
    TimeSpan Pause,
    TimeSpan LongestPause,
    TimeSpan Unavailable)
{
    public static CanaryCounts operator +(CanaryCounts a, CanaryCounts b) => new(
        a.Acknowledged + b.Acknowledged,
        a.Failed + b.Failed,
        a.Verified + b.Verified,
        a.Lost + b.Lost,
        a.Duplicated + b.Duplicated,
        a.Unverified + b.Unverified,
        a.Pending + b.Pending,
        a.Pause > b.Pause ? a.Pause : b.Pause,
        a.LongestPause > b.LongestPause ? a.LongestPause : b.LongestPause,
        a.Unavailable + b.Unavailable);
}

/// <summary>
/// Checks, in constant memory, that each acknowledged record of one partition is read at its offset, once. There is
/// one writer with one record in flight, and one reader. Thread-safe.
/// </summary>
/// <param name="threshold">A write pause above it counts as unavailability.</param>
/// <param name="onVerified">Gets the time from a record's send to its read.</param>
internal sealed class PartitionTracker(TimeProvider clock, TimeSpan threshold, Action<TimeSpan> onVerified)
{
    /// <summary>The most unread records that are remembered, and the distance within which duplicates show.</summary>
    public const int Window = 8192;

    private readonly Lock _gate = new();
    private readonly Queue<(long Value, long Offset, long SentAt)> _pending = new();
    private readonly long[] _seen = new long[Window];
    private CanaryCounts _counts;
    private long _value;
    private long _sentAt;
    private long? _pausedSince;

    /// <summary>Where and when the record in flight was read, if that came before its acknowledgement.</summary>
    private (long Offset, TimeSpan Latency)? _earlyRead;

    private long _highestOffset = -1;
    private long _position;

    /// <summary>Changes when the log turns out to be truncated. The reader must then restart.</summary>
    public int Generation { get; private set; }

    public CanaryCounts Counts
    {
        get
        {
            lock (_gate)
            {
                TimeSpan pause = _pausedSince is { } since ? clock.GetElapsedTime(since) : TimeSpan.Zero;
                return WithPause(_counts, pause) with { Pending = _pending.Count, Pause = pause };
            }
        }
    }

    /// <summary>The offset at which a new reader starts, and the generation that its reads belong to.</summary>
    public (long Offset, int Generation) Position
    {
        get
        {
            lock (_gate)
                return (_position, Generation);
        }
    }

    /// <summary>Returns the value of the next record.</summary>
    public long Send()
    {
        lock (_gate)
        {
            (_sentAt, _earlyRead) = (clock.GetTimestamp(), null);
            _pausedSince ??= _sentAt;
            return ++_value;
        }
    }

    public void Fail()
    {
        lock (_gate)
            _counts = _counts with { Failed = _counts.Failed + 1 };
    }

    /// <summary>Ends the current write pause, if any, because nothing more will be sent.</summary>
    public void Stop()
    {
        lock (_gate)
            (_counts, _pausedSince) = (Counts, null);
    }

    /// <param name="offset">Null if the response had none, which a retried write may cause.</param>
    public void Acknowledge(long? offset)
    {
        lock (_gate)
        {
            _counts = WithPause(_counts, clock.GetElapsedTime(_pausedSince!.Value));
            (_counts, _pausedSince) = (_counts with { Acknowledged = _counts.Acknowledged + 1 }, null);
            if (offset is not { } at)
                return;

            bool isRead = _earlyRead?.Offset == at;
            if (!isRead && (at <= _highestOffset || at < _position))
                Truncate(at);
            _highestOffset = at;
            if (isRead)
                Verify(_earlyRead!.Value.Latency);
            else
                _pending.Enqueue((_value, at, _sentAt));
            if (_pending.Count > Window)
                Skip(_pending.Peek().Offset + 1);
        }
    }

    /// <param name="value">Null for a record that the canary cannot have written.</param>
    public void Read(int generation, long offset, long? value)
    {
        lock (_gate)
        {
            if (generation != Generation)
                return;
            _position = offset + 1;
            while (_pending.TryPeek(out var next) && next.Offset <= offset)
            {
                _pending.Dequeue();
                if (next.Offset == offset && next.Value == value)
                    Verify(clock.GetElapsedTime(next.SentAt));
                else
                    _counts = _counts with { Lost = _counts.Lost + 1 };
            }

            if (value is not ({ } number and > 0))
                return;
            if (_seen[number % Window] == number)
                _counts = _counts with { Duplicated = _counts.Duplicated + 1 };
            _seen[number % Window] = number;
            if (number == _value)
                _earlyRead = (offset, clock.GetElapsedTime(_sentAt));
        }
    }

    /// <summary>Retention has deleted the records below this offset.</summary>
    public void StartAt(long logStart)
    {
        lock (_gate)
        {
            Skip(logStart);
            _position = Math.Max(_position, logStart);
        }
    }

    private CanaryCounts WithPause(CanaryCounts counts, TimeSpan pause) => counts with
    {
        LongestPause = pause > counts.LongestPause ? pause : counts.LongestPause,
        Unavailable = counts.Unavailable + (pause > threshold ? pause : TimeSpan.Zero),
    };

    private void Verify(TimeSpan latency)
    {
        _counts = _counts with { Verified = _counts.Verified + 1 };
        onVerified(latency);
    }

    private void Skip(long offset)
    {
        while (_pending.TryPeek(out var next) && next.Offset < offset)
        {
            _pending.Dequeue();
            _counts = _counts with { Unverified = _counts.Unverified + 1 };
        }
    }

    // An offset was assigned twice, so everything that was acknowledged or read from there on is gone.
    private void Truncate(long offset)
    {
        var kept = _pending.Where(record => record.Offset < offset).ToArray();
        long lost = _pending.Count - kept.Length + Math.Max(0, _position - offset);
        _counts = _counts with { Lost = _counts.Lost + lost };
        _pending.Clear();
        Array.ForEach(kept, _pending.Enqueue);
        Array.Clear(_seen);
        _position = Math.Min(_position, offset);
        Generation++;
    }
}
