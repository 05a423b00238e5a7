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
    private int _outstanding;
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

    public bool AwaitsPong => Volatile.Read(ref _outstanding) > 0;

    public void Sending()
    {
        lock (_gate)
        {
            if (_outstanding++ == 0)
                _timedAt = time.GetTimestamp();
        }
    }

    /// <summary>The last ping could not be queued.</summary>
    public void Dropped()
    {
        lock (_gate)
            (_outstanding, _timedAt) = (Math.Max(0, _outstanding - 1), null);
    }

    public void Received()
    {
        lock (_gate)
        {
            if (_timedAt is { } sent)
                _recent.Enqueue(time.GetElapsedTime(sent));
            if (_recent.Count > Samples)
                _recent.Dequeue();
            (_outstanding, _timedAt) = (Math.Max(0, _outstanding - 1), null);
        }
    }
}
