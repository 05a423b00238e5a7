using Broker.Chaos.Checkers;
using Broker.Chaos.Histories;
using Broker.Model;

namespace Broker.Chaos.Reports;

/// <summary>A run's results as text, for a terminal or a log.</summary>
internal static class Summary
{
    private const int Examples = 3;
    private const string WithoutMajority = "  max without a majority";
    private const string WholePause = "  max write pause";

    public static void Write(TextWriter to, Report report, bool withFailovers = true)
    {
        if (report.Facts.Trace is { } trace)
            WriteTrace(to, trace);
        foreach (Finding finding in report.MainFindings)
        {
            string allowed = finding.Allowed is { } why ? $" (allowed: {why})" : "";
            to.WriteLine($"{finding.Name}: {Text.Count(finding)}{allowed}");
            bool showsAll = finding.Name == Functions.FaultNotFired || finding.Examples.All(each => each.Proof.IsEmpty);
            int shown = showsAll ? int.MaxValue : finding.Allowed is null ? Examples : 0;
            foreach (Anomaly anomaly in finding.Examples.Take(shown))
            {
                to.WriteLine($"  {anomaly.What}");
            }
        }

        WriteFailovers(to, withFailovers ? report.Failovers : []);
        WriteCoverage(to, report);
        foreach (CommandRuns runs in report.Facts.FailedCommands ?? [])
            to.WriteLine(runs.Describe());
        to.WriteLine($"{Text.Verdict(report.Verdict)}: {DescribeScope(report)}");
        if (Coverage.CaveatOf(report) is { } caveat)
        {
            to.WriteLine(caveat);
        }

        if (!report.Verdict.IsValid && report.Facts.Command is { } command)
        {
            to.WriteLine($"again: {command}");
        }
    }

    private static string DescribeScope(Report report) => report.Facts.Program is null
        ? $"{Text.Of(report.History.Completions.Count())} operations, {report.Verdict.Checked.Length} checkers "
            + $"({report.Verdict.Skipped.Length} had nothing to check)"
        : (report.Facts.Fed is { } fed ? $"{Text.Of(fed)} records fed to the program, " : "")
            + CountText.Of(report.Faults.Count(fault => !fault.Effects.IsEmpty), "fault") + " took effect";

    private static void WriteTrace(TextWriter to, RecordTrace trace)
    {
        to.WriteLine($"{trace.Title}:");
        foreach (TraceStep step in trace.Steps)
            to.WriteLine($"  {step.Clock,9}  {step.Event,-13}  {step.Detail}");
        if (trace.Log is { } log)
            to.WriteLine(string.Join("\n  ", [log.Introduce(), .. log.Lines.Select(line => $"{line}")]));
        foreach ((string label, string sentence) in trace.Conclusions())
            to.WriteLine($"{label}: {sentence}");
        to.WriteLine();
    }

    private static void WriteCoverage(TextWriter to, Report report)
    {
        ILookup<bool, Exercise> exercises = report.Exercises.ToLookup(each => each.Times > 0);
        if (exercises.Contains(true))
        {
            IEnumerable<string> counts = exercises[true].Select(each => $"{each.Name} ({Text.Of(each.Times)})");
            to.WriteLine($"exercised: {string.Join(", ", counts)}");
        }

        if (!exercises.Contains(false))
            return;
        to.WriteLine("not exercised:");
        int width = exercises[false].Max(each => each.Name.Length) + 2;
        foreach (Exercise exercise in exercises[false])
            to.WriteLine($"  {exercise.Name.PadRight(width)}{exercise.Remedy}");
        to.WriteLine();
    }

    private static void WriteFailovers(TextWriter to, IReadOnlyList<FailoverRow> rows)
    {
        if (rows.Count == 0)
            return;

        // The percentiles leave out the time without a majority, and are then shorter than the write pauses.
        bool isSplit = rows.Any(row => row.WithoutMajority > TimeSpan.Zero);
        (string title, string parts) = isSplit ? ("failover time", WithoutMajority + WholePause) : ("write pause", "");
        int width = Math.Max(rows.Max(row => row.Fault.Length), title.Length) + 2;
        string delay = rows[0].Delay is null ? "" : "  max record delay";
        to.WriteLine($"\n{title.PadRight(width)}times{"p50",9}{"p99",9}{"max",9}{delay}{parts}");
        foreach (FailoverRow row in rows)
        {
            (TimeSpan p50, TimeSpan p99, TimeSpan max) = row.Failover;
            to.WriteLine($"{row.Fault.PadRight(width)}{row.Times,5}{Text.Of(p50),9}{Text.Of(p99),9}{Text.Of(max),9}"
                + (row.Delay is { } longest ? $"{Text.Of(longest),18}" : "")
                + (isSplit ? Text.Of(row.WithoutMajority).PadLeft(WithoutMajority.Length) : "")
                + (isSplit ? Text.Of(row.Total.Max).PadLeft(WholePause.Length) : ""));
        }

        to.WriteLine();
    }
}
