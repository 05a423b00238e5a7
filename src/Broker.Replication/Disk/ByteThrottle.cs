namespace Broker.Replication;

/// <summary>
/// A token bucket that throttles background work in bytes per second, with a burst of a tenth of a second. Not
/// thread-safe, except for the rate.
/// </summary>
internal sealed class ByteThrottle(long bytesPerSecond, TimeProvider time)
{
    private long _rate = bytesPerSecond;
    private long _allowance = Math.Max(bytesPerSecond / 10, 1);
    private long _last = time.GetTimestamp();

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
            return _allowance > 0 ? TimeSpan.Zero : TimeSpan.FromSeconds((1.0 - _allowance) / BytesPerSecond);
        }
    }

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
