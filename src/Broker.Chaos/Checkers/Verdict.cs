using System.Collections.Immutable;

namespace Broker.Chaos.Checkers;

/// <summary>The result of a run.</summary>
/// <param name="Checked">The checkers that had something to examine.</param>
/// <param name="Findings">Those that found something, failures first.</param>
/// <param name="Skipped">The other checkers, each with what the run lacked for it.</param>
internal sealed record Verdict(
    ImmutableArray<string> Checked,
    ImmutableArray<Finding> Findings,
    ImmutableArray<(string Name, string Reason)> Skipped)
{
    public bool IsValid => Outcome == Outcome.Passed;

    /// <summary>The findings that keep the run from passing, including those that make it inconclusive.</summary>
    public IEnumerable<Finding> Failures => Findings.Where(finding => finding.Allowed is null);

    public Outcome Outcome => !Failures.Any() ? Outcome.Passed
        : Failures.All(finding => finding.IsError) ? Outcome.Inconclusive
        : Outcome.Failed;
}
