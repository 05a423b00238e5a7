namespace Broker.Replication;

/// <summary>
/// Times the pings of one connection. Pongs come in order, so a ping is timed only if no earlier one is outstanding.
/// Thread-safe.
/// </summary>
internal sealed class RoundTripMeter(TimeProvider time)
{
    private const int Samples = 5;

    private readonly Lock _gate = new();
    private readonly Queue<TimeSpan> _recent = new();

    /// <summary>When the outstanding pings were sent, oldest first.</summary>
    private readonly List<long> _sentAt = [];
    private long? _timedAt;

    /// <summary>The minimum, because a ping may wait behind replicated records.</summary>
    public TimeSpan? RoundTrip
    {
        get
        {
            lock (_gate)
                return _recent.Count == 0 ? null : _recent.Min();
        }
    }

    /// <summary>The age of the oldest outstanding ping, which includes its wait behind replicated records.</summary>
    public TimeSpan Delay
    {
        get
        {
            lock (_gate)
                return _sentAt is [var oldest, ..] ? time.GetElapsedTime(oldest) : TimeSpan.Zero;
        }
    }

    public bool AwaitsPong
    {
        get
        {
            lock (_gate)
                return _sentAt.Count > 0;
        }
    }

    public void Sending()
    {
        lock (_gate)
        {
            _sentAt.Add(time.GetTimestamp());
            if (_sentAt is [var only])
                _timedAt = only;
        }
    }

    /// <summary>The last ping could not be queued.</summary>
    public void Dropped()
    {
        lock (_gate)
            Remove(_sentAt.Count - 1);
    }

    public void Received()
    {
        lock (_gate)
        {
            if (_timedAt is { } sent)
                _recent.Enqueue(time.GetElapsedTime(sent));
            if (_recent.Count > Samples)
                _recent.Dequeue();
            Remove(0);
        }
    }

    private void Remove(int ping)
    {
        _timedAt = null;
        if (_sentAt.Count > 0)
            _sentAt.RemoveAt(ping);
    }
}
