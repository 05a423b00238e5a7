namespace Broker.Replication;

/// <summary>
/// A token bucket that throttles background work in bytes per second, with a burst of a tenth of a second. Not
/// thread-safe, except for the rate.
/// </summary>
internal sealed class ByteThrottle(long bytesPerSecond, TimeProvider time)
{
    /// <summary>Callers retry within this time after a delay has ended.</summary>
    public static readonly TimeSpan RetryGap = TimeSpan.FromSeconds(2);

    private long _rate = bytesPerSecond;
    private long _allowance = Math.Max(bytesPerSecond / 10, 1);
    private long _last = time.GetTimestamp();
    private long _limitedSince;
    private (long At, TimeSpan Delay)? _lastDelay;

    /// <summary>Any thread. Takes effect at the next call of <see cref="Wait"/>.</summary>
    public long BytesPerSecond
    {
        get => Volatile.Read(ref _rate);
        set => Volatile.Write(ref _rate, value);
    }

    /// <summary>The delay until more bytes may be spent; zero if they may be spent now.</summary>
    public TimeSpan Wait
    {
        get
        {
            Refill();
            if (_allowance > 0)
                return TimeSpan.Zero;

            long now = time.GetTimestamp();
            if (!IsLimiting)
                _limitedSince = now;
            _lastDelay = (now, TimeSpan.FromSeconds((1.0 - _allowance) / BytesPerSecond));
            return _lastDelay.Value.Delay;
        }
    }

    /// <summary>For how long <see cref="Wait"/> has kept returning delays.</summary>
    public TimeSpan LimitedFor => IsLimiting ? time.GetElapsedTime(_limitedSince) : TimeSpan.Zero;

    private bool IsLimiting => _lastDelay is var (at, delay) && time.GetElapsedTime(at) <= delay + RetryGap;

    public void Spent(long bytes) => _allowance -= bytes;

    private void Refill()
    {
        long now = time.GetTimestamp();
        long rate = BytesPerSecond;
        double earned = time.GetElapsedTime(_last, now).TotalSeconds * rate;
        if (earned < 1)
            return;

        _last = now;
        _allowance = (long)Math.Min(Math.Max(rate / 10, 1), _allowance + earned);
    }
}
