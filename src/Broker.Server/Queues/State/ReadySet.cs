namespace Broker.Server.Queues.State;

/// <summary>
/// Decides which offsets a fetch examines. Every available, unlocked offset is either ready or waits here for its
/// backoff or delay to end. All of it is derived from the ledger and the log, so none of it is stored.
/// </summary>
internal sealed class ReadySet
{
    /// <summary>Due blocks become ready a few at a time, so that rereading them cannot starve new records.</summary>
    private const int MaxWokenRuns = 64;

    private readonly ShareLedger _ledger;
    private readonly LockTable _locks;
    private readonly PriorityQueue<(long First, long End), long> _backoffs = new();
    private readonly DelayIndex _delays;

    public ReadySet(ShareLedger ledger, LockTable locks)
    {
        (_ledger, _locks) = (ledger, locks);
        _delays = new DelayIndex(IsTracked);
        Rebuild();
    }

    /// <summary>The last run is endless: it stands for the records that no fetch has reached.</summary>
    public OffsetSet Runs { get; private set; } = new();

    /// <summary>Receives the first offset and the end of records that have become ready.</summary>
    public Action<long, long>? Added { get; set; }

    public RangeMap<bool> BackingOff { get; } = new();

    /// <summary>Whether fetches pass over ready offsets, so that many runs do not mean much pending work.</summary>
    public bool IsSelective { get; set; }

    public int Timers => _backoffs.Count + _delays.Count;

    /// <summary>When more offsets become ready, in Unix milliseconds.</summary>
    public long NextDue => Math.Min(
        _backoffs.TryPeek(out _, out long due) ? due : long.MaxValue,
        CanWake ? _delays.NextDue : long.MaxValue);

    private bool CanWake => IsSelective || Runs.Count < MaxWokenRuns;

    public long DelayedAt(long now) => BackingOff.Length + _delays.DelayedAt(now);

    public void Add(long first, long end, long notBefore = 0)
    {
        if (first >= end)
            return;
        if (notBefore == 0)
        {
            Runs.Add(first, end);
            Added?.Invoke(first, end);
            return;
        }

        _backoffs.Enqueue((first, end), notBefore);
        BackingOff.Set(first, end, true);
    }

    public void Delay(long first, long end, long due, in BatchExtent batch, long now) =>
        _delays.Add(first, end, due, batch, now);

    public void EndBackoffs(long now)
    {
        while (_backoffs.TryPeek(out (long First, long End) range, out long due) && due <= now)
        {
            _backoffs.Dequeue();
            foreach (OffsetRun<bool> waiting in BackingOff.Within(range.First, range.End))
                Add(waiting.First, waiting.End);
            BackingOff.Remove(range.First, range.End);
            if (_backoffs.Count == 0)
                _backoffs.TrimExcess();
        }
    }

    public void EndDelays(long now)
    {
        int blocks = CanWake ? MaxWokenRuns : 0;
        while (blocks-- > 0 && _delays.TryTakeDue(now, out long first, out long end))
        {
            for (long at = Math.Max(first, _ledger.Start); at < end;)
            {
                OffsetRun<RecordState> run = _ledger.At(at);
                if (run.Value == default)
                    AddUnlocked(at, Math.Min(run.End, end), 0);
                at = run.End;
            }
        }
    }

    /// <summary>Starts over from the ledger. Fetches will find the delayed records again.</summary>
    public void Rebuild()
    {
        _backoffs.Clear();
        _delays.Clear();
        BackingOff.Clear();
        Runs = _ledger.FinishedOffsets.Complement();
        Runs.Remove(0, _ledger.Start);
        foreach (OffsetRun<RecordLock> locked in _locks.Runs)
            Runs.Remove(locked.First, locked.End);
        foreach (OffsetRun<RecordState> run in _ledger.Runs)
        {
            Runs.Remove(run.First, run.End);
            if (run.Value.Status == RecordStatus.Available)
                AddUnlocked(run.First, run.End, run.Value.NotBefore);
        }

        Added?.Invoke(0, long.MaxValue);
    }

    private void AddUnlocked(long first, long end, long notBefore)
    {
        foreach (OffsetRun<RecordLock> locked in _locks.Runs.Within(first, end))
        {
            Add(first, locked.First, notBefore);
            first = locked.End;
        }

        Add(first, end, notBefore);
    }

    private bool IsTracked(long first, long end)
    {
        while (first < end)
        {
            if (_ledger.At(first) is var run && run.Value != default)
                first = run.End;
            else if (_locks.Runs.TryFind(first, out OffsetRun<RecordLock> locked) && locked.First == first)
                first = locked.End;
            else
                return false;
        }

        return true;
    }
}
