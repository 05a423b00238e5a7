using System.Reflection;
using Broker.Chaos.Reports.Charts;
using Broker.Chaos.Reports.Sections;

namespace Broker.Chaos.Reports;

/// <summary>The self-contained HTML report: the verdict, its evidence, and the course of the run.</summary>
internal static class Page
{
    private const string Style = "report.css";
    private const int MaxKeys = 24;

    /// <param name="logs">The paths of the log files, relative to the page.</param>
    public static string Write(Report report, IReadOnlyList<string> logs) =>
        $"""
        <!doctype html>
        <html lang="en">
        <head>
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <meta name="color-scheme" content="light dark">
        <title>{Text.Verdict(report.Verdict)} · {Text.Html(report.Facts.Workload)}</title>
        <style>
        {ReadStyle()}
        </style>
        </head>
        <body>
        {Heading.Write(report)}
        {RecordHistory.Write(report.Facts.Trace)}
        {Anomalies.Write(report)}
        {CoverageTable.Write(report)}
        <section id="timeline">
        <h2>Timeline</h2>
        <div class="chart">{Timeline.Draw(report)}</div>
        {Keys(report.Facts.Keys)}
        </section>
        {FaultTable.Write(report)}
        {FunctionTable.Write(report.History)}
        {CheckerList.Write(report)}
        {Files.Write(report.Facts, logs)}
        </body>
        </html>

        """;

    private static string Keys(IReadOnlyList<string>? partitions)
    {
        if (partitions is null or [])
            return "";
        IEnumerable<string> keys = partitions.Take(MaxKeys).Select((name, key) => $"{key} is {Text.Html(name)}");
        return $"<p class=\"note\">Each key is a partition: {string.Join(", ", keys)}. "
            + $"{ReportFolder.FactsName} lists them all.</p>";
    }

    private static string ReadStyle()
    {
        using Stream style = Assembly.GetExecutingAssembly().GetManifestResourceStream(Style)!;
        using StreamReader reader = new(style);
        return reader.ReadToEnd().TrimEnd();
    }
}
