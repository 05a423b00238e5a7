namespace Broker.Server.Timing;

/// <summary>
/// Something that ends at a time if nothing else ends it first. It waits in at most one <see cref="Deadlines"/>.
/// </summary>
public abstract class Deadline
{
    private int _number = -1;

    /// <summary>When it expires, as a timestamp of the broker's TimeProvider.</summary>
    internal long Due { get; set; }

    /// <summary>Its place in the heap; negative where it is in none. Guarded by the heap's lock.</summary>
    internal int Place { get; set; } = -1;

    /// <summary>A number that never changes once it is drawn, so that one lock always guards this deadline.</summary>
    internal int NumberFrom(ref int counter)
    {
        if (Volatile.Read(ref _number) < 0)
            Interlocked.CompareExchange(ref _number, Interlocked.Increment(ref counter) & int.MaxValue, -1);
        return _number;
    }

    /// <summary>
    /// Called once, on the timer's thread, after the deadline has left the heap: cheap, and never blocking.
    /// </summary>
    protected internal abstract void Expired();
}
