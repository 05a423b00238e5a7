using Broker.Server.Queues.State;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>Pending dead letters to read. One batch covers a prefix of them.</summary>
internal sealed record LetterSelection(RangeMap<RecordState> Letters)
{
    private const int MaxRuns = 4_096;

    /// <summary>Whether they are read for the first time.</summary>
    public bool IsNew { get; init; }

    /// <summary>The version of the routes at the time of the selection.</summary>
    public long Version { get; init; }

    public long First => Letters.TryFind(0, out OffsetRun<RecordState> run) ? run.First : long.MaxValue;

    /// <summary>Adds a run, or its beginning. Returns whether there is space for more.</summary>
    public bool Add(in OffsetRun<RecordState> run, long maxLetters)
    {
        Letters.Set(run.First, run.First + Math.Min(run.Length, maxLetters - Letters.Length), run.Value);
        return Letters.Count < MaxRuns && Letters.Length < maxLetters;
    }

    /// <summary>The letters below an offset.</summary>
    public OffsetSet Below(long end)
    {
        OffsetSet offsets = new();
        foreach (OffsetRun<RecordState> run in Letters.Within(0, end))
            offsets.Add(run.First, run.End);
        return offsets;
    }
}
