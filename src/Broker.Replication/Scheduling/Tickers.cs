namespace Broker.Replication;

/// <summary>Timers for timeouts that count ticks, so that a stall of this process does not make them expire.</summary>
internal static class Tickers
{
    /// <summary>
    /// Starts a periodic timer. The runtime queues a callback for every interval that a starved thread pool misses, and
    /// later runs them in a burst, which this timer counts as one tick. Calls of <paramref name="tick"/> can overlap.
    /// </summary>
    public static ITimer CreateTicker(this TimeProvider time, Action tick, TimeSpan interval)
    {
        long lastTick = time.GetTimestamp();
        return time.CreateTimer(_ => TickIfDue(), null, interval, interval);

        void TickIfDue()
        {
            (long last, long now) = (Volatile.Read(ref lastTick), time.GetTimestamp());
            if (time.GetElapsedTime(last, now) >= interval / 2
                && Interlocked.CompareExchange(ref lastTick, now, last) == last)
            {
                tick();
            }
        }
    }
}
