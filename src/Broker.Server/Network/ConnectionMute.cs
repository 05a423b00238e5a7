namespace Broker.Server.Network;

/// <summary>Holds back a connection's next request while its client is over a quota (KIP-219). Thread-safe.</summary>
internal sealed class ConnectionMute
{
    private readonly Lock _gate = new();
    private volatile Period? _period;

    /// <summary>Rounded up to whole milliseconds; 0 if the connection is not muted.</summary>
    public int RemainingMs => _period is { } period
        ? (int)Math.Max(0, Math.Ceiling((period.Length - period.Time.GetElapsedTime(period.Start)).TotalMilliseconds))
        : 0;

    public void Extend(TimeSpan length, TimeProvider time)
    {
        lock (_gate)
        {
            if (length.TotalMilliseconds > RemainingMs)
                _period = new Period(time, time.GetTimestamp(), length);
        }
    }

    public async Task WaitAsync(CancellationToken closed)
    {
        try
        {
            while (RemainingMs is > 0 and int remaining)
                await Task.Delay(TimeSpan.FromMilliseconds(remaining), _period!.Time, closed);
        }
        catch (OperationCanceledException)
        {
            // The session has ended, and starts no more requests.
        }
    }

    private sealed record Period(TimeProvider Time, long Start, TimeSpan Length);
}
