using System.Text.Json;
using Broker.Chaos.Histories.Formats;
using Broker.Protocol.Input;

namespace Broker.Chaos.Reports;

/// <summary>
/// The folder that is left of a run: history, verdict, the page for people, and the brokers' logs beside them.
/// </summary>
internal static class ReportFolder
{
    public const string PageName = "report.html";
    public const string VerdictName = "verdict.json";
    public const string FactsName = "run.json";
    public const string JUnitName = "junit.xml";
    public const string RecordsName = "chaos-records.csv";
    public const string CommandsName = "chaos-commands.log";

    /// <summary>Where a run keeps what its brokers say, one file each.</summary>
    public const string Brokers = "brokers";

    private static readonly string[] Attachments = [RecordsName, CommandsName, ProgramLog("*")];

    public static string ProgramLog(string instance) => $"chaos-program-{instance}.log";

    /// <summary>Writes all but the brokers' logs, into a folder that is there.</summary>
    /// <exception cref="IOException">Its message has the run's results, which would otherwise be lost.</exception>
    public static void Write(string folder, Report report)
    {
        try
        {
            HistoryFile.Write(report.History, folder);
            File.WriteAllText(
                Path.Combine(folder, FactsName), JsonSerializer.Serialize(report.Facts, ReportJson.Default.RunFacts));
            WriteVerdict(folder, report);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            using StringWriter summary = new();
            Summary.Write(summary, report);
            throw new IOException(
                $"cannot write the report: {failure.Message}\nThe results:\n{summary.ToString().Trim()}", failure);
        }
    }

    /// <summary>Writes what follows from a history that is there already.</summary>
    public static void WriteVerdict(string folder, Report report)
    {
        File.WriteAllText(Path.Combine(folder, VerdictName), VerdictJson.Write(report, folder));
        JUnit.Write(report, Path.Combine(folder, JUnitName));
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
            if (!File.Exists(path))
                return new RunFacts();
            return JsonSerializer.Deserialize(SmallFile.ReadText(path), ReportJson.Default.RunFacts) is
            { Workload: not null, Client: not null, Faults.IsDefault: false, Promises: not null } facts
                ? facts
                : throw new JsonException("workload, client, faults or promises is missing");
        }
        catch (JsonException wrong)
        {
            throw new InvalidDataException($"{path} does not describe a run: {wrong.Message}", wrong);
        }
    }

    /// <summary>
    /// Creates a report folder, or removes an earlier run's results from it so that CI cannot take them for new ones.
    /// </summary>
    /// <param name="folder">Null for a new folder in ./chaos-reports, or in the temporary directory.</param>
    /// <returns>The full path.</returns>
    public static string Prepare(string? folder, string workload)
    {
        if (folder is null)
        {
            string name = $"{DateTime.Now:yyyyMMdd-HHmmss}-{workload}-{Random.Shared.GetHexString(4, lowercase: true)}";
            try
            {
                return Directory.CreateDirectory(Path.Combine("chaos-reports", name)).FullName;
            }
            catch (Exception readOnly) when (readOnly is IOException or UnauthorizedAccessException)
            {
                return Directory.CreateTempSubdirectory($"chaos-{name}-").FullName;
            }
        }

        folder = Directory.CreateDirectory(folder).FullName;
        string[] results = [PageName, VerdictName, JUnitName, FactsName, HistoryFile.JsonName, HistoryFile.EdnName];
        if (File.Exists(Path.Combine(folder, HistoryFile.JsonName)))
        {
            foreach (string file in results.Select(name => Path.Combine(folder, name)).Concat(AttachmentsIn(folder)))
                File.Delete(file);
        }

        // An unwritable folder must fail now, not after the run.
        File.WriteAllText(Path.Combine(folder, HistoryFile.JsonName), "");
        return folder;
    }

    private static string[] AttachmentsIn(string folder) =>
        [.. Attachments.SelectMany(pattern => Directory.EnumerateFiles(folder, pattern).Order())];

    private static string[] LogsIn(string folder)
    {
        string brokers = Path.Combine(folder, Brokers);
        string[] logs = Directory.Exists(brokers) ? Directory.GetFiles(brokers, "*.log") : [];
        return [.. AttachmentsIn(folder).Concat(logs.Order()).Select(log => Path.GetRelativePath(folder, log))];
    }
}
