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

    private readonly SortedDictionary<ProducerId, RangeMap<Hold>> _holds = [];
    private int _holdEntries;

    /// <summary>The first unfinished offset.</summary>
    public long Start { get; private set; } = start;

    /// <summary>The number of finished offsets after <see cref="Start"/>.</summary>
    public long Finished { get; private set; }

    /// <summary>No offset from here on is finished.</summary>
    public long FinishedEnd { get; private set; } = start;

    /// <summary>The leader created this state to index and expire a queue that no consumer has fetched yet.</summary>
    public bool IsProvisional { get; set; }

    /// <summary>
    /// The dead letters that it finishes count as handled. It is set when the group named after a dead-letter topic
    /// starts at the oldest record, from feature level 10, until it discards one. Any other group may only be watching.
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

    public RangeMap<RecordState> Runs { get; private init; } = new();

    /// <summary>The acknowledgements of each producer's open transaction.</summary>
    public IReadOnlyDictionary<ProducerId, RangeMap<Hold>> Holds => _holds;

    /// <summary>The number of offsets in <see cref="Holds"/>.</summary>
    public long Held => _holds.Values.Sum(holds => holds.Length);

    /// <summary>The size in the units of <see cref="ShareBudget"/>.</summary>
    public int Entries => Runs.Count + _holdEntries + (EntriesPerError * Errors.Count) + (Transfer?.Entries ?? 0);

    public void Set(long first, long end, RecordState state)
    {
        first = Math.Max(first, Start);
        if (first >= end)
            return;

        foreach (OffsetRun<RecordState> old in Runs.Within(first, end))
            Finished -= old.Value == RecordState.Finished ? old.Length : 0;
        Runs.Set(first, end, state);
        if (Errors.Count > 0 && state.Status is RecordStatus.Available or RecordStatus.Finished)
            Errors.Remove(first, end);
        if (state != RecordState.Finished)
            return;

        Finished += end - first;
        FinishedEnd = Math.Max(FinishedEnd, end);
        if (first == Start && Runs.TryFind(first, out OffsetRun<RecordState> prefix))
        {
            Runs.Remove(first, prefix.End);
            Finished -= prefix.Length;
            Start = prefix.End;
        }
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
    public OffsetRun<RecordState> At(long offset) =>
        !Runs.TryFind(offset, out OffsetRun<RecordState> run) ? new(offset, long.MaxValue, default)
        : run.First > offset ? new(offset, run.First, default)
        : run;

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
            Finished = Finished,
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
