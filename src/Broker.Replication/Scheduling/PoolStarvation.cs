namespace Broker.Replication;

/// <summary>
/// Decides when the thread pool needs more threads. The metadata quorum shares the pool with long work, such as a
/// scrape of many partitions, and the runtime adds a thread only after peers have missed heartbeats. Not thread-safe.
/// </summary>
internal sealed class PoolStarvation
{
    public const int MaxAdded = 8;

    /// <summary>A thread is added after this many consecutive samples with waiting work and no progress.</summary>
    public const int StalledSamples = 5;

    /// <summary>The added threads are removed this many samples after the last stall.</summary>
    public const int RetainedSamples = 250;

    private long _completed = -1;
    private int _stalled;
    private int _retained;
    private int _added;

    /// <summary>Returns the change of the pool's minimum size, given its counts of work items.</summary>
    public int Sample(long pending, long completed)
    {
        int before = _added;
        (_stalled, _completed) = (pending > 0 && completed == _completed ? _stalled + 1 : 0, completed);
        if (_stalled == StalledSamples)
            (_stalled, _retained, _added) = (0, RetainedSamples, Math.Min(_added + 1, MaxAdded));
        else if (_added > 0 && --_retained == 0)
            _added = 0;
        return _added - before;
    }
}
