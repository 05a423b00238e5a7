using System.Collections.Immutable;

namespace Broker.Server.Recovery.Rollbacks;

/// <summary>How one history of a broker's data directory relates to another.</summary>
internal enum HistoryOrder
{
    Same,
    Older,
    Newer,

    /// <summary>Neither continues the other: the broker has run on two copies of its directory.</summary>
    Diverged,
}

/// <summary>One process that served from a data directory.</summary>
/// <param name="Id">Random.</param>
/// <param name="Steps">Grows about once a second while the process writes.</param>
internal readonly record struct DirectoryRun(uint Id, uint Steps);

/// <summary>
/// How far a broker's data directory has progressed. A counter would not do: a restored copy that runs long enough
/// passes any number.
/// </summary>
/// <param name="Incarnation">A hash of the incarnation, which itself helps to authenticate the broker.</param>
/// <param name="Since">The metadata index at the first run, which orders a broker's incarnations.</param>
/// <param name="Count">The number of runs so far.</param>
/// <param name="Runs">The latest runs, oldest first. Never empty.</param>
internal sealed record DirectoryHistory(uint Incarnation, long Since, int Count, ImmutableArray<DirectoryRun> Runs)
{
    public const int MaxRuns = 32;

    /// <summary>Adds a step to the run, or begins it.</summary>
    public DirectoryHistory Advance(uint run) => Runs[^1].Id == run
        ? this with { Runs = Runs.SetItem(Runs.Length - 1, new(run, Runs[^1].Steps + 1)) }
        : this with { Count = Count + 1, Runs = [.. Runs.TakeLast(MaxRuns - 1), new(run, 0)] };

    /// <summary>Histories that are too many runs apart to overlap are assumed not to have diverged.</summary>
    public HistoryOrder RelativeTo(DirectoryHistory other)
    {
        if (Incarnation != other.Incarnation)
            return OrderOf(Since.CompareTo(other.Since));
        if (Since != other.Since)
            return HistoryOrder.Diverged;

        int shared = Math.Min(Count, other.Count);
        HistoryOrder byRuns = OrderOf(Count.CompareTo(other.Count));
        if (RunAt(shared) is not { } own || other.RunAt(shared) is not { } theirs)
            return byRuns;

        HistoryOrder bySteps = OrderOf(own.Steps.CompareTo(theirs.Steps));
        return own.Id != theirs.Id ? HistoryOrder.Diverged
            : byRuns == HistoryOrder.Same ? bySteps
            : bySteps == HistoryOrder.Same || bySteps == byRuns ? byRuns
            : HistoryOrder.Diverged;
    }

    private static HistoryOrder OrderOf(int comparison) =>
        comparison < 0 ? HistoryOrder.Older : comparison > 0 ? HistoryOrder.Newer : HistoryOrder.Same;

    private DirectoryRun? RunAt(int number) => Count - number < Runs.Length ? Runs[^(Count - number + 1)] : null;
}
