using System.CommandLine;
using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;
using Broker.Cli.Output;

namespace Broker.Cli.Commands.Chaos;

/// <summary>The output options of a chaos run. Progress goes to standard error, results to standard output.</summary>
internal sealed class ChaosOutput
{
    private readonly Option<FileInfo> _junit = new("--junit")
    {
        Description = "Also write the report's JUnit XML to this file",
        HelpName = "file",
    };

    private readonly Option<bool> _dryRun = new("--dry-run")
    {
        Description = "Validate the options and the scenario, print the plan, and start nothing",
    };

    public ChaosOutput(Command command)
    {
        command.Options.Add(CommonOptions.Format());
        command.Options.Add(_junit);
        command.Options.Add(_dryRun);
    }

    public static Progress NewProgress() => new(Console.Error, !Console.IsErrorRedirected);

    /// <summary>Prints the plan for a dry run, or else makes sure that the results can be written.</summary>
    /// <returns>Whether to run.</returns>
    public bool Prepare(ParseResult parsed, LoadOptions options)
    {
        if (parsed.GetValue(_dryRun))
        {
            PlanText.Write(Console.Out, options);
            return false;
        }

        // Also removes an earlier result, which CI would take for this run's.
        if (parsed.GetValue(_junit) is { } file)
        {
            // A device or a link, such as /dev/null or /dev/stdout, must not be deleted.
            bool deletes = file.LinkTarget is null && (!file.Exists || file.Length > 0);
            file.Directory?.Create();
            if (file.LinkTarget is null)
                file.Create().Dispose();
            if (deletes)
                file.Delete();
        }

        return true;
    }

    /// <returns>The exit code.</returns>
    public int Print(ParseResult parsed, Report report, string folder)
    {
        if (parsed.GetValue(_junit) is { } file)
            JUnit.Write(report, file.FullName);
        Block summary = new(() => Summary.Write(Console.Out, report));
        parsed.Print(new(null, summary, $"report: {Path.Combine(folder, ReportFolder.PageName)}")
        {
            WriteJson = () => VerdictJson.Write(report, folder),
        });
        return report.ExitCode;
    }
}
