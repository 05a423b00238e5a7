using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Monitoring.Lag;

/// <summary>
/// The one source of lag on a broker. Metrics and health use the latest measurement, so they read no record and wait
/// for no peer. Thread-safe.
/// </summary>
internal sealed class LagMonitor(
    LogSampler logs, ConsumerLag consumers, ShareLag shares, HangingTransactions transactions, TimeProvider time)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>More positions lengthen the interval, which bounds the CPU time.</summary>
    private const int PositionsPerInterval = 20_000;
    private const int MaxIntervals = 12;

    /// <summary>A stall counts only the time in which this broker ran, and so could have seen progress.</summary>
    private const long MaxStepMs = 90_000;

    private readonly Turns _turns = new(1);
    private long _begun;
    private long _measuredAt = time.GetTimestamp();
    private volatile MeasuredLag[] _latest = [];

    public IReadOnlyList<MeasuredLag> Latest => _latest;

    /// <summary>Call it at each <see cref="Interval"/>. A measurement for a caller replaces one of these.</summary>
    public async Task SampleAsync(CancellationToken stopping)
    {
        int intervals = Math.Min(consumers.Size / PositionsPerInterval, MaxIntervals);
        if (time.GetElapsedTime(Volatile.Read(ref _measuredAt)) >= Interval * (intervals + 0.5))
            await MeasureAsync(stopping);
    }

    /// <summary>Returns a measurement that began after this call. Concurrent callers share one.</summary>
    public async Task<IReadOnlyList<MeasuredLag>> MeasureAsync(CancellationToken token)
    {
        long before = Volatile.Read(ref _begun);
        using var turn = await _turns.EnterAsync(token);
        if (_begun > before)
            return _latest;

        Interlocked.Increment(ref _begun);
        long now = time.GetUtcNow().ToUnixTimeMilliseconds();
        long stepMs = Math.Min((long)time.GetElapsedTime(_measuredAt).TotalMilliseconds, MaxStepMs);
        Volatile.Write(ref _measuredAt, time.GetTimestamp());
        logs.Begin();
        transactions.Advance(stepMs);
        return _latest =
        [
            .. await consumers.MeasureAsync(now, stepMs), .. await shares.MeasureAsync(now, CancellationToken.None),
        ];
    }
}
