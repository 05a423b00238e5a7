namespace Broker.Storage;

/// <summary>
/// Limits the memory that all logs of a broker use for entries that are already written. The broker's newest bytes stay
/// cached, whichever log they belong to: an entry is released once the budget's size has been appended after it, or
/// when it expires. Thread-safe.
/// </summary>
internal sealed class TailCacheBudget(long bytes = TailCacheBudget.Default)
{
    public const long Default = 64L << 20;
    private const int SweptAtOnce = 8;

    private readonly Lock _gate = new();
    private readonly List<PartitionLog> _logs = [];

    /// <summary>
    /// A small entry ages the cache by this much, which bounds the number of entries. They survive garbage collections,
    /// so their number decides the length of a pause.
    /// </summary>
    private readonly long _minStampBytes = Math.Min(bytes / (16 << 10), 8 << 10);

    private long _used;
    private long _appended;
    private long _expired;
    private long _expiring;
    private int _hand;

    public long Limit => bytes;

    /// <summary>Bytes held now, unwritten ones included.</summary>
    public long Used => Volatile.Read(ref _used);

    /// <summary>Written entries with a stamp up to this one are to be released.</summary>
    internal long Horizon => Math.Max(Volatile.Read(ref _appended) - Size, Volatile.Read(ref _expired));

    /// <summary>The horizon of a follower without consumers.</summary>
    internal long StandbyHorizon => Volatile.Read(ref _appended) - (Size / CacheTrim.StandbyDivisor);

    internal bool IsExceeded => Used > Size;

    private long Size => HeapPressure.OfProcess.Scale(bytes);

    /// <summary>Releases the written entries that were appended before the previous call.</summary>
    public void Expire()
    {
        PartitionLog[] logs;
        lock (_gate)
        {
            Volatile.Write(ref _expired, _expiring);
            _expiring = Volatile.Read(ref _appended);
            logs = Used > 0 ? [.. _logs] : [];
        }

        foreach (PartitionLog log in logs)
            log.DropFromTail();
    }

    internal long NextStamp(int length) => Interlocked.Add(ref _appended, Math.Max(length, _minStampBytes));

    internal void Change(long held) => Interlocked.Add(ref _used, held);

    internal void Join(PartitionLog log)
    {
        lock (_gate)
            _logs.Add(log);
    }

    internal void Leave(PartitionLog log)
    {
        lock (_gate)
            _logs.Remove(log);
    }

    /// <summary>
    /// Makes a few logs release their old entries, so that idle logs free memory too. Never call it under a log's gate.
    /// </summary>
    internal void Sweep()
    {
        for (int i = 0; i < SweptAtOnce && IsExceeded; i++)
        {
            // Appends do not wait for each other: the thread that has the lock is sweeping too.
            if (!_gate.TryEnter())
                return;

            PartitionLog? log = _logs.Count > 0 ? _logs[_hand = (_hand + 1) % _logs.Count] : null;
            _gate.Exit();
            log?.DropFromTail();
        }
    }
}
