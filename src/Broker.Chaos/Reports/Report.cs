using System.Collections.Immutable;
using Broker.Chaos.Checkers;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports;

/// <summary>A run, its verdict, and the figures derived from its history.</summary>
internal sealed class Report
{
    private readonly Lazy<ImmutableArray<FaultWindow>> _faults;
    private readonly Lazy<ImmutableArray<FailoverRow>> _failovers;

    private Report(RunFacts facts, History history, Verdict verdict)
    {
        (Facts, History, Verdict) = (facts, history, verdict);
        _faults = new(() => FaultWindows.Of(history));
        _failovers = new(() => FailoverRow.Of(history, Faults, facts.Delays));
    }

    public RunFacts Facts { get; }

    public History History { get; }

    public Verdict Verdict { get; }

    public ImmutableArray<FaultWindow> Faults => _faults.Value;

    public ImmutableArray<FailoverRow> Failovers => _failovers.Value;

    /// <summary>0 for no anomaly, 1 for an anomaly, and 2 if the test was not carried out.</summary>
    public int ExitCode => Verdict.IsValid ? 0 : Verdict.Failures.All(finding => IsError(finding.Name)) ? 2 : 1;

    /// <summary>Checks the history, and adds the results of the run's own checks.</summary>
    /// <exception cref="InvalidDataException">The history is malformed.</exception>
    public static Report Of(RunFacts facts, History history)
    {
        Verdict verdict = Judge.Check(history, facts.Promises);
        IReadOnlyList<RunCheck> checks = facts.Checks ?? [];
        IEnumerable<Finding> findings = checks.Where(check => check.Count > 0).Select(check => check.ToFinding())
            .Concat(verdict.Findings).OrderBy(finding => finding.Allowed is not null);
        return new Report(
            facts, history, new Verdict([.. checks.Select(check => check.Name), .. verdict.Checked], [.. findings]));
    }

    public string MeaningOf(string checker) => CheckNamed(checker)?.Meaning ?? Glossary.MeaningOf(checker);

    public bool IsError(string checker) => CheckNamed(checker) is { IsError: true };

    private RunCheck? CheckNamed(string name) => Facts.Checks?.FirstOrDefault(check => check.Name == name);
}
