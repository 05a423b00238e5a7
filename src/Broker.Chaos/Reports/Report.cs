using System.Collections.Immutable;
using Broker.Chaos.Checkers;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports;

/// <summary>A run, what came of it, and what is worked out from its history for people to read.</summary>
internal sealed class Report(RunFacts facts, History history, Verdict verdict)
{
    private readonly Lazy<ImmutableArray<FaultWindow>> _faults = new(() => FaultWindows.Of(history));

    public RunFacts Facts => facts;

    public History History => history;

    public Verdict Verdict => verdict;

    public ImmutableArray<FaultWindow> Faults => _faults.Value;

    /// <summary>Judges the history, and says what came of it.</summary>
    /// <exception cref="InvalidDataException">It is none.</exception>
    public static Report Of(RunFacts facts, History history) =>
        new(facts, history, Judge.Check(history, facts.Promises));
}
