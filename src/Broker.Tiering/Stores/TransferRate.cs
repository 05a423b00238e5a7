namespace Broker.Tiering.Stores;

/// <summary>Limits the bytes per second of the transfers that share it. Thread-safe.</summary>
/// <param name="bytesPerSecond">The maximum value means no limit.</param>
internal sealed class TransferRate(Func<long> bytesPerSecond, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly long _created = time.GetTimestamp();
    private TimeSpan _throttledUntil;

    // In steps, so that a raised rate takes effect at once.
    public async Task WaitAsync(long bytes, CancellationToken cancellation)
    {
        while (bytes > 0 && bytesPerSecond() is < long.MaxValue and long rate)
        {
            long step = Math.Min(bytes, rate);
            bytes -= step;
            TimeSpan wait;
            lock (_gate)
            {
                TimeSpan now = time.GetElapsedTime(_created);
                wait = _throttledUntil > now ? _throttledUntil - now : TimeSpan.Zero;
                _throttledUntil = now + wait + TimeSpan.FromSeconds((double)step / rate);
            }

            await Task.Delay(wait, time, cancellation);
        }
    }
}
