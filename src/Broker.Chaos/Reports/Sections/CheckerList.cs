using Broker.Chaos.Checkers;

namespace Broker.Chaos.Reports.Sections;

/// <summary>Everything that was looked for, so that silence can be read as well.</summary>
internal static class CheckerList
{
    public static string Write(Report report)
    {
        Verdict verdict = report.Verdict;
        var found = verdict.Findings.ToDictionary(finding => finding.Name);
        return $"""
            <section>
            <h2>Checkers</h2>
            <p class="note">A tick means that the checker found no anomaly.</p>
            <ul class="checkers">
            {string.Join('\n', verdict.Checked.Select(name => Write(report, name, found.GetValueOrDefault(name))))}
            </ul>
            <details><summary>{verdict.Skipped.Length} had nothing to check</summary>
            <ul class="checkers">
            {string.Join('\n', verdict.Skipped.Select(each => $"<li><b>{each.Name}</b>{Text.Html(each.Reason)}</li>"))}
            </ul>
            </details>
            </section>
            """;
    }

    private static string Allowance(Finding? finding) =>
        finding?.Allowed is { } why ? $" ({Text.Count(finding)}, allowed: {Text.Html(why)})" : "";

    private static string Write(Report report, string name, Finding? finding) => $"""
        <li class="{(finding is null ? "valid" : finding.Allowed is null ? "invalid" : "")}">
        <b>{name}</b>{Text.Html(report.MeaningOf(name))}{Allowance(finding)}</li>
        """;
}
