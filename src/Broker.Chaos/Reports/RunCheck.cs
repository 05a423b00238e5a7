using Broker.Chaos.Checkers;

namespace Broker.Chaos.Reports;

/// <summary>The result of a check that needs more than the history, such as one of a program's output.</summary>
/// <param name="Count">The number of anomalies. One detail may describe many.</param>
internal sealed record RunCheck(string Name, string Meaning, int Count, IReadOnlyList<string> Details)
{
    /// <summary>Why the anomalies do not fail the run; null if they do.</summary>
    public string? Allowed { get; init; }

    /// <summary>Whether a failure makes the run inconclusive, because the test was not carried out.</summary>
    public bool IsError { get; init; }

    /// <summary>Why the run gave the check nothing to examine, so that it does not count as passed; or null.</summary>
    public string? NoEvidence { get; init; }

    public Finding ToFinding() =>
        new(Name, Count, [.. Details.Select(text => new Anomaly(Name, text, []))], Allowed) { IsError = IsError };
}
