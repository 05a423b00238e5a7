using Broker.Model;

namespace Broker.Storage;

/// <summary>Holds the read-aheads of all logs of a broker until consumers request them. Thread-safe.</summary>
/// <param name="bytes">The memory for their batches; 0 disables reading ahead.</param>
public sealed class ReadAheadCache(long bytes)
{
    private const int MaxReads = 256;

    /// <summary>A consumer that takes longer between two fetches is not limited by the broker.</summary>
    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();

    /// <summary>Oldest first.</summary>
    private readonly List<ReadAhead> _reads = [];

    private long _plannedBytes;

    public MemoryBudget Budget { get; } = new(bytes);

    /// <summary>Releases the batches that no consumer has requested in time.</summary>
    public void Expire(TimeProvider time)
    {
        lock (_gate)
        {
            while (_reads.Count > 0 && time.GetElapsedTime(_reads[0].Plan.Timestamp) > Expiry)
                RemoveAt(0).Discard();
        }
    }

    internal ReadAhead? TryAdd(ConsumerReads log, in ReadAheadPlan plan)
    {
        lock (_gate)
        {
            // Half, because a pooled buffer can be twice as large as requested.
            if (plan.MaxBytes > (bytes / 2) - _plannedBytes || _reads.Count == MaxReads || Find(log, plan.From) >= 0)
                return null;
            _plannedBytes += plan.MaxBytes;
            _reads.Add(new ReadAhead(log, plan, Budget));
            return _reads[^1];
        }
    }

    /// <summary>Removes the read from this offset, if there is one. The caller must discard it.</summary>
    internal ReadAhead? Take(ConsumerReads log, Offset from, bool onlyIfDone)
    {
        lock (_gate)
            return Find(log, from) is >= 0 and var at && (!onlyIfDone || _reads[at].IsDone) ? RemoveAt(at) : null;
    }

    private int Find(ConsumerReads log, Offset from)
    {
        for (int i = 0; i < _reads.Count; i++)
        {
            if (_reads[i].Log == log && _reads[i].Plan.From == from)
                return i;
        }

        return -1;
    }

    private ReadAhead RemoveAt(int at)
    {
        ReadAhead read = _reads[at];
        _reads.RemoveAt(at);
        _plannedBytes -= read.Plan.MaxBytes;
        return read;
    }
}
