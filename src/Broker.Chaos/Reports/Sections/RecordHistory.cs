namespace Broker.Chaos.Reports.Sections;

/// <summary>The history of one lost or repeated record, with the likely cause.</summary>
internal static class RecordHistory
{
    public static string Write(RecordTrace? trace) => trace is null ? "" : $"""
        <section id="record">
        <h2>{Text.Html(trace.Title)}</h2>
        <div class="scroll"><table class="steps">
        <tr><th class="number">time<th>event<th>detail</tr>
        {string.Join('\n', trace.Steps.Select(Write))}
        </table></div>
        {Write(trace.Log)}
        {string.Join('\n', trace.Conclusions().Select(Write))}
        <p class="note">The record is marked on the <a href="#timeline">timeline</a>.</p>
        </section>
        """;

    private static string Write(LogExcerpt? log) => log is null ? "" : $"<p>{Text.Html(log.Introduce())}</p>"
        + (log.Count == 0 ? "" : $"\n<pre>{Text.Html(string.Join('\n', log.Lines))}</pre>");

    private static string Write((string Label, string Sentence) conclusion) =>
        $"<p><b>{conclusion.Label}:</b> {Text.Html(conclusion.Sentence)}</p>";

    private static string Write(TraceStep step)
    {
        string style = step.Event == TraceStep.Fault ? "info" : step.Time is null ? "fail" : "";
        return $"""
            <tr><td class="number">{step.Clock}<td class="{style}">{Text.Html(step.Event)}
            <td class="text">{Text.Html(step.Detail)}</tr>
            """;
    }
}
