using System.CommandLine;
using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Formats;
using Broker.Chaos.Reports;

namespace Broker.Chaos.Commands;

/// <summary><c>broker chaos check FILE</c></summary>
internal class CheckCommand : Command
{
    private readonly Argument<FileSystemInfo> _history = new Argument<FileSystemInfo>("history")
    {
        Description = $"A {HistoryFile.JsonName}, or the report folder that contains it",
    }.AcceptExistingOnly();

    private readonly Option<TimeSpan?> _unavailability = UnavailabilityOption();

    public CheckCommand()
        : base("check", "Check a recorded history again, and write the verdict and report next to it")
    {
        Arguments.Add(_history);
        Options.Add(_unavailability);
        SetAction(Check);
    }

    public static Option<TimeSpan?> UnavailabilityOption() => Duration.Option(
        "The longest time for which a partition may accept no write; no limit by default",
        "--max-write-pause",
        "--unavailability");

    protected virtual void Print(ParseResult parsed, Report report, string folder)
    {
        Summary.Write(Console.Out, report);
        Console.WriteLine($"report: {Path.Combine(folder, ReportFolder.PageName)}");
    }

    private static Report Check(RunFacts facts, string file)
    {
        try
        {
            return Report.Of(facts, HistoryFile.Read(file));
        }
        catch (Exception e) when (e.GetBaseException() is OutOfMemoryException)
        {
            long heapMiB = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >> 20;
            throw new InvalidDataException(
                $"{file} needs more memory than the heap limit of {heapMiB} MiB; raise the container's "
                + "memory limit or DOTNET_GCHeapHardLimit");
        }
    }

    private int Check(ParseResult parsed)
    {
        string path = parsed.GetRequiredValue(_history).FullName;
        string file = Directory.Exists(path) ? Path.Combine(path, HistoryFile.JsonName) : path;
        if (!File.Exists(file))
            throw new InvalidDataException($"{path} has no {HistoryFile.JsonName}; pass the folder of a report");
        string folder = Path.GetDirectoryName(file)!;
        RunFacts facts = ReportFolder.ReadFacts(folder);
        if (parsed.GetValue(_unavailability) is { } promised)
        {
            facts = facts with { Promises = facts.Promises with { Unavailability = promised } };
        }

        Report report = Check(facts, file);
        ReportFolder.WriteVerdict(folder, report);
        Print(parsed, report, folder);
        return report.ExitCode;
    }
}
