namespace Broker.Server.Queues.State;

/// <summary>
/// Adds up the backoffs through which later records have waited, to keep a lone consumer's order. Times are Unix
/// milliseconds. Not thread-safe.
/// </summary>
internal sealed class BackoffWatch
{
    private const int MinTotalMs = 20_000;
    private const int MemoryMs = 60_000;

    private long _total;
    private long _until;

    public void Add(long now, long due)
    {
        _total = (now - _until < MemoryMs ? _total : 0) + Math.Max(0, due - Math.Max(now, _until));
        _until = Math.Max(_until, due);
    }

    public bool IsLong(long now) => now - _until < MemoryMs && _total - Math.Max(0, _until - now) >= MinTotalMs;
}
