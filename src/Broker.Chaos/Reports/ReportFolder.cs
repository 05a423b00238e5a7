using System.Text.Json;
using System.Text.Json.Serialization;
using Broker.Chaos.Histories.Formats;

namespace Broker.Chaos.Reports;

/// <summary>
/// The folder that is left of a run: history, verdict, the page for people, and the brokers' logs beside them.
/// </summary>
internal static class ReportFolder
{
    public const string PageName = "report.html";
    public const string VerdictName = "verdict.json";
    public const string FactsName = "run.json";

    /// <summary>Where a run keeps what its brokers say, one file each.</summary>
    public const string Brokers = "brokers";

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
    };

    /// <summary>Writes all but the brokers' logs, into a folder that is there.</summary>
    public static void Write(string folder, Report report)
    {
        HistoryFile.Write(report.History, folder);
        File.WriteAllText(Path.Combine(folder, FactsName), JsonSerializer.Serialize(report.Facts, Json));
        WriteVerdict(folder, report);
    }

    /// <summary>Writes what follows from a history that is there already.</summary>
    public static void WriteVerdict(string folder, Report report)
    {
        File.WriteAllText(Path.Combine(folder, VerdictName), JsonSerializer.Serialize(ToJson(report), Json));
        File.WriteAllText(Path.Combine(folder, PageName), Page.Write(report, LogsIn(folder)));
    }

    /// <summary>
    /// What is known of the run whose history stands in a folder; nothing where only the history was kept.
    /// </summary>
    /// <exception cref="InvalidDataException">There is a file, and it says nothing that can be understood.</exception>
    public static RunFacts ReadFacts(string folder)
    {
        string path = Path.Combine(folder, FactsName);
        try
        {
            return File.Exists(path)
                ? JsonSerializer.Deserialize<RunFacts>(File.ReadAllText(path), Json)!
                : new RunFacts();
        }
        catch (JsonException wrong)
        {
            throw new InvalidDataException($"{path} does not describe a run: {wrong.Message}", wrong);
        }
    }

    private static string[] LogsIn(string folder)
    {
        string brokers = Path.Combine(folder, Brokers);
        return Directory.Exists(brokers)
            ? [.. Directory.EnumerateFiles(brokers, "*.log").Select(log => Path.GetRelativePath(folder, log)).Order()]
            : [];
    }

    private static object ToJson(Report report) => new
    {
        Valid = report.Verdict.IsValid,
        report.Facts.Workload,
        report.Facts.Faults,
        report.Facts.Nodes,
        report.Facts.Client,
        report.Facts.Seed,
        report.Facts.Command,
        Operations = report.History.Completions.Count(),
        Unavailability = report.Faults
            .GroupBy(window => window.Name)
            .Select(windows => new
            {
                Fault = windows.Key,
                Times = windows.Count(),
                LongestMs = windows.Max(window => window.LongestOutage.TotalMilliseconds),
            }),
        Findings = report.Verdict.Findings.Select(finding => new
        {
            finding.Name,
            finding.Count,
            finding.Allowed,
            Examples = finding.Examples.Select(anomaly => new
            {
                anomaly.What,
                Operations = anomaly.Proof.Select(operation => operation.Index),
            }),
        }),
        report.Verdict.Checked,
    };
}
