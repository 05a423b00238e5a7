using Broker.Model;

namespace Broker.Server.Queues.State;

/// <summary>
/// The durable state of one share group in one partition. Records that were never delivered, including delayed ones,
/// take no space. Not thread-safe.
/// </summary>
internal sealed class ShareLedger(long start)
{
    // The weights in the memory budget, relative to a run.
    private const int EntriesPerHold = 2;
    private const int EntriesPerProducer = 6;
    private const int EntriesPerError = 24;

    /// <summary>With more finished runs than this, bitmaps are usually smaller.</summary>
    private const int MaxSparseRuns = 64;

    private readonly SortedDictionary<ProducerId, RangeMap<Hold>> _holds = [];
    private int _holdEntries;
    private long _firstOpen;

    /// <summary>The first unfinished offset.</summary>
    public long Start { get; private set; } = start;

    /// <summary>The number of finished offsets after <see cref="Start"/>.</summary>
    public long Finished => FinishedOffsets.Length;

    /// <summary>The number of offsets that are <see cref="RecordStatus.Parked"/>.</summary>
    public long Parked { get; private set; }

    /// <summary>The first offset that is neither finished nor parked.</summary>
    public long FirstOpen
    {
        get
        {
            _firstOpen = Parked == 0 ? Start : Math.Max(_firstOpen, Start);
            while (At(_firstOpen) is { Value.Status: RecordStatus.Finished or RecordStatus.Parked } run)
                _firstOpen = run.End;
            return _firstOpen;
        }
    }

    /// <summary>Whether <see cref="FinishedOffsets"/> is stored as bitmaps.</summary>
    public bool IsDense { get; set; }

    public SoleConsumer? SoleConsumer { get; set; }

    /// <summary>No offset from here on is finished.</summary>
    public long FinishedEnd { get; private set; } = start;

    /// <summary>The leader created this state to index and expire a queue that no consumer has fetched yet.</summary>
    public bool IsProvisional { get; set; }

    /// <summary>
    /// The dead letters that it finishes count as handled. It is set when the group named after a dead-letter topic
    /// starts at the oldest record. Any other group only watches.
    /// </summary>
    public bool TakesDeadLetters { get; set; }

    /// <summary>Includes each unfinished record that may have been sent. It is replaced, never changed.</summary>
    public RangeMap<bool> Sent { get; set; } = new();

    /// <summary>Set if the last change preceded a leadership transfer.</summary>
    public LockTransfer? Transfer { get; set; }

    /// <summary>For pending dead letters and held records.</summary>
    public RangeMap<WorkerError> Errors { get; private init; } = new();

    /// <summary>A metadata index that includes the newest group config used for this state.</summary>
    public long ConfigIndex { get; set; }

    /// <summary>The unfinished records that are not in the default state.</summary>
    public RangeMap<RecordState> Runs { get; private init; } = new();

    /// <summary>Those after <see cref="Start"/>. Change them only through <see cref="Set"/>.</summary>
    public OffsetSet FinishedOffsets { get; private set; } = new();

    /// <summary>The acknowledgements of each producer's open transaction.</summary>
    public IReadOnlyDictionary<ProducerId, RangeMap<Hold>> Holds => _holds;

    /// <summary>The number of offsets in <see cref="Holds"/>.</summary>
    public long Held => _holds.Values.Sum(holds => holds.Length);

    /// <summary>The size in the units of <see cref="ShareBudget"/>, in memory or stored, whichever is more.</summary>
    public int Entries => Runs.Count + (IsDense ? FinishedOffsets.Entries * 5 / 4 : FinishedOffsets.Count)
        + _holdEntries + (EntriesPerError * Errors.Count) + (Transfer?.Entries ?? 0);

    /// <summary>For the leader: selects the smaller stored form.</summary>
    public void SelectForm() => IsDense = FinishedOffsets.Count > (IsDense ? 0 : MaxSparseRuns);

    public void Set(long first, long end, RecordState state)
    {
        first = Math.Max(first, Start);
        if (first >= end)
            return;

        foreach (OffsetRun<RecordState> old in Runs.Within(first, Parked > 0 ? end : first))
            Parked -= old.Value.Status == RecordStatus.Parked ? old.Length : 0;
        if (Errors.Count > 0 && state.Status is RecordStatus.Available or RecordStatus.Finished or RecordStatus.Parked)
            Errors.Remove(first, end);
        if (state != RecordState.Finished)
        {
            Runs.Set(first, end, state);
            FinishedOffsets.Remove(first, end);
            Parked += state.Status == RecordStatus.Parked ? end - first : 0;
            _firstOpen = state.Status == RecordStatus.Parked ? _firstOpen : Math.Min(_firstOpen, first);
            return;
        }

        Runs.Remove(first, end);
        FinishedEnd = Math.Max(FinishedEnd, end);
        if (first > Start)
        {
            FinishedOffsets.Add(first, end);
            return;
        }

        Start = FinishedOffsets.TryFind(end, out OffsetRun<bool> next) && next.First == end ? next.End : end;
        FinishedOffsets.Remove(first, Start);
    }

    /// <summary>Gives a new ledger the finished offsets that were stored with it.</summary>
    public void Restore(OffsetSet finished) =>
        (FinishedOffsets, FinishedEnd) = (finished, Math.Max(FinishedEnd, finished.End));

    /// <summary>A new state from an offset on, in which the pending dead letters of this one stay pending.</summary>
    public ShareLedger Restart(long start)
    {
        List<OffsetRun<RecordState>> pending = [];
        foreach (OffsetRun<RecordState> run in Runs)
        {
            if (run.Value.IsDeadLetter)
                pending.Add(run);
        }

        var next = new ShareLedger(pending.Count > 0 ? Math.Min(start, pending[0].First) : start);
        long at = next.Start;
        foreach ((long first, long end, RecordState state) in pending)
        {
            next.Set(at, Math.Min(first, start), RecordState.Finished);
            next.Set(first, at = end, state);
            foreach (OffsetRun<WorkerError> error in Errors.Within(first, end))
                next.Errors.Set(error.First, error.End, error.Value);
        }

        next.Set(at, start, RecordState.Finished);
        return next;
    }

    public void AddHold(ProducerId producer, long first, long end, Hold hold)
    {
        first = Math.Max(first, Start);
        if (first >= end)
            return;

        if (!_holds.TryGetValue(producer, out RangeMap<Hold>? holds))
        {
            _holds.Add(producer, holds = new());
            _holdEntries += EntriesPerProducer;
        }

        int before = holds.Count;
        holds.Set(first, end, hold);
        _holdEntries += EntriesPerHold * (holds.Count - before);
        Set(first, end, new RecordState(RecordStatus.Held, 0));
    }

    /// <summary>Applies a marker. A repeated one finds nothing to end.</summary>
    public void EndTransaction(ProducerId producer, bool isCommit)
    {
        if (!_holds.Remove(producer, out RangeMap<Hold>? holds))
            return;

        _holdEntries -= EntriesPerProducer + (EntriesPerHold * holds.Count);
        foreach (OffsetRun<Hold> run in holds)
            Set(run.First, run.End, run.Value.Stored(isCommit));
    }

    /// <summary>The state at an offset, and how far it extends.</summary>
    public OffsetRun<RecordState> At(long offset)
    {
        long end = FinishedOffsets.TryFind(offset, out OffsetRun<bool> finished) ? finished.First : long.MaxValue;
        return end == offset && finished.Length > 0 ? new(offset, finished.End, RecordState.Finished)
            : !Runs.TryFind(offset, out OffsetRun<RecordState> run) ? new(offset, end, default)
            : run.First > offset ? new(offset, Math.Min(run.First, end), default)
            : run;
    }

    public bool IsFinished(long first, long end) =>
        end <= Start || (At(first) is var run && run.Value == RecordState.Finished && run.End >= end);

    /// <summary>The ledger may change during the iteration.</summary>
    public IEnumerable<OffsetRun<RecordState>> Unfinished(long first, long end)
    {
        while ((first = Math.Max(first, Start)) < end)
        {
            OffsetRun<RecordState> run = At(first);
            first = Math.Min(run.End, end);
            if (run.Value != RecordState.Finished)
                yield return run with { End = first };
        }
    }

    public ShareLedger Clone()
    {
        var copy = new ShareLedger(Start)
        {
            FinishedOffsets = FinishedOffsets.Clone(),
            Parked = Parked,
            IsDense = IsDense,
            SoleConsumer = SoleConsumer,
            FinishedEnd = FinishedEnd,
            IsProvisional = IsProvisional,
            TakesDeadLetters = TakesDeadLetters,
            Sent = Sent,
            Transfer = Transfer,
            Errors = Errors.Clone(),
            ConfigIndex = ConfigIndex,
            Runs = Runs.Clone(),
            _holdEntries = _holdEntries,
        };
        foreach ((ProducerId producer, RangeMap<Hold> holds) in _holds)
            copy._holds.Add(producer, holds.Clone());
        return copy;
    }
}
