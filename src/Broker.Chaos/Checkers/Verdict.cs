using System.Collections.Immutable;

namespace Broker.Chaos.Checkers;

/// <summary>What came of a run.</summary>
/// <param name="Checked">Every checker that looked at the history.</param>
/// <param name="Findings">Those that found something, failures first.</param>
internal sealed record Verdict(ImmutableArray<string> Checked, ImmutableArray<Finding> Findings)
{
    public bool IsValid => !Failures.Any();

    public IEnumerable<Finding> Failures => Findings.Where(finding => finding.Allowed is null);
}
