using Broker.Chaos.Checkers;
using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Formats;

namespace Broker.Chaos.Reports.Sections;

/// <summary>What was found, each with the operations that prove it.</summary>
internal static class Anomalies
{
    public static string Write(Report report) => !report.MainFindings.Any() ? "" : $"""
        <section>
        <h2>{TitleOf(report.Verdict.Outcome)}</h2>
        {string.Join('\n', report.MainFindings.Select(finding => Write(finding, report.MeaningOf(finding.Name))))}
        </section>
        """;

    private static string TitleOf(Outcome outcome) => outcome switch
    {
        Outcome.Passed => "Allowed anomalies",
        Outcome.Inconclusive => "What was not tested",
        _ => "Anomalies",
    };

    private static string StyleOf(Finding finding) =>
        finding.Allowed is not null ? "allowed" : finding.IsError ? "failure inconclusive" : "failure";

    private static string Write(Finding finding, string meaning) => $"""
        <details id="{finding.Name}" class="{StyleOf(finding)}" {(finding.Allowed is null ? "open" : "")}>
        <summary><b>{finding.Name}</b> <span class="count">{Text.Count(finding)}</span>
        <span class="meaning">{Text.Html(meaning)}</span></summary>
        {(finding.Allowed is { } why ? $"<p class=\"note\">Allowed: {Text.Html(why)}.</p>" : "")}
        {string.Join('\n', finding.Examples.Select(Write))}
        {(finding.Count > finding.Examples.Length && finding.Examples.Any(example => !example.Proof.IsEmpty)
            ? $"<p class=\"note\">The first {finding.Examples.Length} of {Text.Count(finding)} are shown.</p>"
            : "")}
        </details>
        """;

    private static string Write(Anomaly anomaly) =>
        $"<article>\n<p>{Text.Html(anomaly.What)}</p>\n{Proof(anomaly)}\n</article>";

    private static string Proof(Anomaly anomaly) => anomaly.Proof.IsEmpty ? "" : $"""
        <div class="scroll"><table class="operations">
        <tr><th class="number">operation<th class="number">time<th>process<th>outcome<th>function<th>value</tr>
        {string.Join('\n', anomaly.Proof.Select(Write))}
        </table></div>
        """;

    private static string Write(Operation operation) => $"""
        <tr><td class="number">{operation.Index}<td class="number">{operation.Time / 1e9:0.000}
        <td>{(operation.Process == Operation.Nemesis ? "nemesis" : operation.Process)}
        <td class="{operation.Type.ToString().ToLowerInvariant()}">{operation.Type.ToString().ToLowerInvariant()}
        <td>{Text.Html(operation.Function)}
        <td><code>{Text.Html(EdnHistory.ValueOf(operation))}</code>{Error(operation)}</tr>
        """;

    private static string Error(Operation operation) =>
        operation.Error is { } error ? $"<div class=\"error\">{Text.Html(error)}</div>" : "";
}
