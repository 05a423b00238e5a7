namespace Broker.Server.Queues.State;

/// <summary>
/// The durable state of one share group in one partition. Records that were never delivered, including delayed ones,
/// take no space. Not thread-safe.
/// </summary>
internal sealed class ShareLedger(long start)
{
    /// <summary>The first unfinished offset.</summary>
    public long Start { get; private set; } = start;

    /// <summary>The number of finished offsets after <see cref="Start"/>.</summary>
    public long Finished { get; private set; }

    /// <summary>A metadata index that includes the newest group config used for this state.</summary>
    public long ConfigIndex { get; set; }

    public RangeMap<RecordState> Runs { get; private init; } = new();

    public void Set(long first, long end, RecordState state)
    {
        first = Math.Max(first, Start);
        if (first >= end)
            return;

        foreach (OffsetRun<RecordState> old in Runs.Within(first, end))
            Finished -= old.Value == RecordState.Finished ? old.Length : 0;
        Runs.Set(first, end, state);
        if (state != RecordState.Finished)
            return;

        Finished += end - first;
        if (first == Start && Runs.TryFind(first, out OffsetRun<RecordState> prefix))
        {
            Runs.Remove(first, prefix.End);
            Finished -= prefix.Length;
            Start = prefix.End;
        }
    }

    /// <summary>The state at an offset, and how far it extends.</summary>
    public OffsetRun<RecordState> At(long offset) =>
        !Runs.TryFind(offset, out OffsetRun<RecordState> run) ? new(offset, long.MaxValue, default)
        : run.First > offset ? new(offset, run.First, default)
        : run;

    public ShareLedger Clone() => new(Start) { Finished = Finished, ConfigIndex = ConfigIndex, Runs = Runs.Clone() };
}
