using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The read that a lagging consumer is expected to request next. It reads and verifies the batches while the previous
/// response is in flight. Thread-safe.
/// </summary>
public sealed class ReadAhead
{
    private readonly Lock _running = new();
    private readonly LogSlices _slices;
    private volatile Phase _phase;
    private bool _succeeded;

    internal ReadAhead(ConsumerReads log, in ReadAheadPlan plan, MemoryBudget budget) =>
        (Log, Plan, _slices) = (log, plan, new LogSlices { Budget = budget });

    private enum Phase
    {
        Planned,
        Running,
        Done,
        Discarded,
    }

    internal ConsumerReads Log { get; }

    internal ReadAheadPlan Plan { get; }

    internal bool IsDone => _phase is Phase.Done;

    /// <summary>Reads from the disk, or waits for the thread that does. Returns whether batches were read.</summary>
    public bool Run()
    {
        lock (_running)
        {
            if (Interlocked.CompareExchange(ref _phase, Phase.Running, Phase.Planned) is not Phase.Planned)
                return _succeeded;
            try
            {
                _succeeded = Log.TryReadAhead(Plan, _slices);
            }
            finally
            {
                if (Interlocked.CompareExchange(ref _phase, Phase.Done, Phase.Running) is Phase.Discarded)
                    _slices.Clear();
            }

            return _succeeded;
        }
    }

    /// <summary>Moves the batches out, if a read up to this limit would return the same ones.</summary>
    internal bool TryMoveTo(LogSlices into, Offset limit, bool atLeastOne) => IsDone && _succeeded
        && (limit == Plan.Limit || _slices.NextOffset < Offset.Min(limit, Plan.Limit))
        && (atLeastOne || _slices.Bytes <= Plan.MaxBytes)
        && into.TryTakeBatchesOf(_slices);

    /// <summary>Never blocks: a running read releases its buffers when it ends.</summary>
    internal void Discard()
    {
        if (Interlocked.Exchange(ref _phase, Phase.Discarded) is Phase.Done)
            _slices.Clear();
    }
}
