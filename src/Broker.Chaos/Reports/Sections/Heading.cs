using System.Globalization;
using Broker.Chaos.Checkers;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports.Sections;

/// <summary>The verdict, what was run, and the figures that one looks for first.</summary>
internal static class Heading
{
    public static string Write(Report report)
    {
        (History history, Verdict verdict, var faults) = (report.History, report.Verdict, report.Faults);
        bool isProgram = report.Facts.Program is not null;
        int operations = history.Completions.Count();
        int written = history.Logs.Values
            .Sum(log => log.Entries.Count(entry => entry.Writer?.Type == OperationType.Ok));
        int effective = faults.Count(fault => !fault.Effects.IsEmpty);
        TimeSpan longest = report.Failovers.Select(row => row.Total.Max).DefaultIfEmpty().Max();
        string duration = Text.Clock(history.Operations.IsEmpty ? 0 : history.Operations[^1].Time);
        return $"""
            <header class="{Text.Of(verdict.Outcome)}">
            <p class="run">{string.Join(" · ", RunOf(report.Facts).Select(Text.Html))}</p>
            <h1>{Text.Verdict(verdict)}</h1>
            <p>{(isProgram && verdict.IsValid ? "" : Explain(verdict))} {Coverage.CaveatOf(report)}</p>
            {string.Concat(report.Facts.FailedCommands?.Select(runs => $"<p>{Text.Html(runs.Describe())}</p>") ?? [])}
            <dl class="figures">
            {Figure(duration, "from first start to last read")}
            {(isProgram ? "" : Figure(Text.Of(operations), "operations"))}
            {(isProgram ? "" : Figure(Text.Of(written), "values acknowledged"))}
            {(report.Facts.Fed is { } fed ? Figure(Text.Of(fed), "records fed to the program") : "")}
            {(report.Facts.RequiresEffects && !faults.IsEmpty
                ? Figure($"{Text.Of(effective)} of {Text.Of(faults.Length)}", "faults took effect")
                : Figure(Text.Of(faults.Length), faults.Length == 1 ? "fault" : "faults"))}
            {Figure(Text.Of(longest), "longest write pause")}
            </dl>
            </header>
            """;
    }

    private static IEnumerable<string> RunOf(RunFacts facts)
    {
        yield return facts.Workload;
        yield return facts.Faults.IsEmpty ? "no injected faults" : string.Join(", ", facts.Faults);
        if (facts.Nodes > 0)
        {
            yield return $"{facts.Nodes} brokers";
        }

        if (facts.Program is null)
        {
            yield return $"client {facts.Client}";
        }

        if (facts.Seed is { } seed)
        {
            yield return $"seed {seed}";
        }

        if (facts.Started is { } started)
        {
            yield return started.ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);
        }
    }

    private static string Explain(Verdict verdict) => verdict.IsValid
        ? $"{verdict.Checked.Length} checkers passed, and {verdict.Skipped.Length} had nothing to check."
        : string.Join(" · ", verdict.Failures.Select(
            finding => $"<a href=\"#{finding.Name}\">{finding.Name}</a> {Text.Count(finding)}"));

    private static string Figure(string figure, string name) => $"<div><dd>{figure}</dd><dt>{name}</dt></div>";
}
