using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Formats;

namespace Broker.Chaos.Reports.Sections;

/// <summary>How to repeat the run, and what else is in the folder.</summary>
internal static class Files
{
    private static readonly string[] Beside =
    [
        HistoryFile.JsonName, HistoryFile.EdnName, ReportFolder.VerdictName, ReportFolder.JUnitName,
        ReportFolder.FactsName,
    ];

    public static string Write(RunFacts facts, IReadOnlyList<string> logs) => $"""
        <section>
        <h2>Reproduce</h2>
        {(facts.Command is { } command ? Command("Run the same faults again", command) : "")}
        {Command("Check the recorded history again", $"broker chaos check {HistoryFile.JsonName}")}
        <p class="files">
        {string.Join('\n', Beside.Concat(logs).Select(Link))}
        </p>
        </section>
        """;

    private static string Command(string why, string command) =>
        $"<p class=\"note\">{why}</p>\n<pre>{Text.Html(command)}</pre>";

    private static string Link(string path) => $"<a href=\"{Text.Html(path)}\">{Text.Html(path)}</a>";
}
