namespace Broker.Server.Timing;

/// <summary>
/// All deadlines of a broker on a few timers. Adding and removing costs no allocation and O(log n). Thread-safe.
/// </summary>
internal sealed class Deadlines : IDisposable
{
    private readonly TimeProvider _time;
    private readonly DeadlineQueue[] _queues;
    private int _assigned;

    public Deadlines(TimeProvider time)
        : this(time, queues: 1)
    {
    }

    /// <param name="queues">Each has its own lock and timer. Deadlines expire in order only within one.</param>
    internal Deadlines(TimeProvider time, int queues)
    {
        _time = time;
        _queues = [.. Enumerable.Range(0, queues).Select(_ => new DeadlineQueue(this))];
    }

    public TimeProvider Time => _time;

    public long Now => _time.GetTimestamp();

    public TimeSpan Since(long timestamp) => _time.GetElapsedTime(timestamp);

    /// <summary>The timestamp after the given time span, saturating at long.MaxValue, which means never.</summary>
    public long After(TimeSpan span)
    {
        double ticks = span.TotalSeconds * _time.TimestampFrequency;
        long now = _time.GetTimestamp();
        return ticks >= long.MaxValue - now ? long.MaxValue : now + (long)ticks;
    }

    /// <summary>The time until the timestamp; never negative.</summary>
    public TimeSpan Until(long timestamp)
    {
        long now = _time.GetTimestamp();
        return timestamp <= now ? TimeSpan.Zero : _time.GetElapsedTime(now, timestamp);
    }

    /// <summary>Schedules a deadline, which must not be scheduled already.</summary>
    public void Add(Deadline deadline, long due) => QueueOf(deadline).Add(deadline, due);

    /// <summary>
    /// Cancels the deadline. Returns false if it was not scheduled: it has expired, or its callback is about to run.
    /// </summary>
    public bool Remove(Deadline deadline) => QueueOf(deadline).Remove(deadline);

    public void Dispose() => Array.ForEach(_queues, queue => queue.Dispose());

    private DeadlineQueue QueueOf(Deadline deadline) =>
        _queues[_queues.Length == 1 ? 0 : deadline.NumberFrom(ref _assigned) % _queues.Length];
}
