using System.Collections.Immutable;
using Broker.Chaos.Checkers;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports;

/// <summary>A run, its verdict, and the figures derived from its history.</summary>
internal sealed class Report
{
    private readonly IReadOnlyList<RunCheck> _checks;
    private readonly Lazy<ImmutableArray<FailoverRow>> _failovers;
    private readonly Lazy<ImmutableArray<Exercise>> _exercises;

    private Report(RunFacts facts, History history)
    {
        SiteLosses losses = new(history);
        Verdict judged = Judge.Check(losses.Surviving, facts.Promises);
        (Facts, History, Faults) = (facts, history, FaultEffects.Of(history));
        _checks = [.. facts.Checks ?? [], .. losses.Checks, .. FaultChecks.Of(facts, history, Faults)];
        _failovers = new(() => FailoverRow.Of(history, Faults, facts.Delays));
        _exercises = new(() => Coverage.Of(this));

        RunCheck[] skipped = [.. _checks.Where(check => check is { Count: 0, NoEvidence: not null })];
        IEnumerable<Finding> findings = _checks.Where(check => check.Count > 0).Select(check => check.ToFinding())
            .Concat(judged.Findings).OrderBy(finding => (finding.Allowed is not null, finding.IsError));
        Verdict = new Verdict(
            [.. _checks.Except(skipped).Select(check => check.Name), .. judged.Checked],
            [.. findings],
            [.. skipped.Select(check => (check.Name, check.NoEvidence!)), .. judged.Skipped]);
    }

    public RunFacts Facts { get; }

    public History History { get; }

    public Verdict Verdict { get; }

    /// <summary>A program's author needs no counts of what the brokers are allowed to do.</summary>
    public IEnumerable<Finding> MainFindings => Verdict.Findings.Where(finding => Facts.Program is null
        || finding is { Allowed: null } or { Name: Functions.FaultNotFired }
        || _checks.Any(check => check.Name == finding.Name));

    public ImmutableArray<FaultWindow> Faults { get; }

    public ImmutableArray<FailoverRow> Failovers => _failovers.Value;

    /// <summary>What the run exercised, and what it did not.</summary>
    public ImmutableArray<Exercise> Exercises => _exercises.Value;

    public int ExitCode => (int)Verdict.Outcome;

    /// <summary>Checks the history, and adds the results of the run's own checks.</summary>
    /// <exception cref="InvalidDataException">The history is malformed.</exception>
    public static Report Of(RunFacts facts, History history) => new(facts, history);

    public string MeaningOf(string checker) =>
        _checks.FirstOrDefault(check => check.Name == checker)?.Meaning ?? Glossary.MeaningOf(checker);
}
