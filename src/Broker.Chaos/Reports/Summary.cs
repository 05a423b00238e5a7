using Broker.Chaos.Checkers;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports;

/// <summary>What came of a run in a few lines, for a terminal or a log.</summary>
internal static class Summary
{
    private const int Examples = 3;

    public static void Write(TextWriter to, Report report)
    {
        foreach (Finding finding in report.Verdict.Findings)
        {
            string allowed = finding.Allowed is { } why ? $" (allowed: {why})" : "";
            to.WriteLine($"{finding.Name}: {Text.Count(finding)}{allowed}");
            int shown = finding.Name == Functions.FaultNotFired ? int.MaxValue : finding.Allowed is null ? Examples : 0;
            foreach (Anomaly anomaly in finding.Examples.Take(shown))
            {
                to.WriteLine($"  {anomaly.What}");
            }
        }

        foreach (var windows in report.Faults.GroupBy(window => window.Name))
        {
            to.WriteLine(
                $"{windows.Key}: {Text.Times(windows.Count())}, " +
                $"longest unavailability {Text.Of(windows.Max(window => window.LongestOutage))}");
        }

        to.WriteLine(
            $"{Text.Verdict(report.Verdict)}: {Text.Of(report.History.Completions.Count())} operations, " +
            $"{report.Verdict.Checked.Length} checkers");
        if (!report.Verdict.IsValid && report.Facts.Command is { } command)
        {
            to.WriteLine($"again: {command}");
        }
    }
}
