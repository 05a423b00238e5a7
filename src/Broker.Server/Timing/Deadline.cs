namespace Broker.Server.Timing;

/// <summary>
/// A timeout that fires unless it is removed first. It is scheduled in at most one <see cref="Deadlines"/>.
/// </summary>
internal abstract class Deadline
{
    private int _number = -1;

    /// <summary>When it expires, as a timestamp of the broker's TimeProvider.</summary>
    internal long Due { get; set; }

    /// <summary>Its index in the heap; negative if it is not scheduled. Guarded by the heap's lock.</summary>
    internal int Place { get; set; } = -1;

    /// <summary>
    /// Assigns a permanent number that selects the queue, so that the same lock always guards this deadline.
    /// </summary>
    internal int NumberFrom(ref int counter)
    {
        if (Volatile.Read(ref _number) < 0)
            Interlocked.CompareExchange(ref _number, Interlocked.Increment(ref counter) & int.MaxValue, -1);
        return _number;
    }

    /// <summary>
    /// Called once, on the timer's thread, after the deadline has left the heap. Must be cheap and not block.
    /// </summary>
    protected internal abstract void Expired();
}
