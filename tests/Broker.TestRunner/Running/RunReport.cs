using System.Globalization;
using System.Text.RegularExpressions;

namespace Broker.TestRunner.Running;

/// <summary>How a process ended.</summary>
/// <param name="ExitCode">Null if it was killed at its time limit.</param>
internal sealed record ProcessEnd(int? ExitCode, TimeSpan Time, TimeSpan CpuTime, List<string> Leftovers);

/// <summary>Decides whether each item passed, prints its result as it arrives, and keeps the totals.</summary>
/// <param name="logs">The folder with each item's output and result file.</param>
internal sealed partial class RunReport(TextWriter output, string logs)
{
    private const int TailLines = 60;

    private readonly List<TestCaseResult> _tests = [];
    private readonly List<string> _problems = [];
    private (int Passed, int Failed, int Skipped) _totals;
    private TimeSpan _cpuTime;

    public bool HasFailed => _totals.Failed > 0;

    public string LogOf(string name) => Path.Combine(logs, $"{name}.log");

    public string ResultFileOf(string name) => Path.Combine(logs, $"{name}.xml");

    /// <summary>Counts a failure that no test reported.</summary>
    public void Fail(string name, string problem)
    {
        _totals.Failed++;
        _problems.Add($"{name}: {problem}");
        output.WriteLine($"   {name}: {problem}");
    }

    /// <summary>The step's own failure is counted already.</summary>
    public void NotRun(string name) => _problems.Add($"{name}: not run, because a step that it needs failed");

    public WorkResult Add(WorkItem item, ProcessEnd end)
    {
        (_, int failed, int skipped) = _totals;
        TestReport? tests = item.Tests is null ? null : TestReport.Read(ResultFileOf(item.Name));
        string times = $"{end.Time.TotalSeconds:0} s ({end.CpuTime.TotalSeconds:0} s of CPU)";
        _cpuTime += end.CpuTime;
        if (item.Tests is not null && end.Leftovers.Count > 0)
            Fail(item.Name, $"left processes behind\n{string.Join('\n', end.Leftovers.Select(Shorten))}");
        if (tests is not null && end.ExitCode is { } code)
        {
            AddTests(item, tests, code, times);
        }
        else if (item.Tests is null && end.ExitCode == 0)
        {
            // A command may run tests of its own.
            string[] skips = [.. ReadLog(item).Where(line => line.EndsWith(" [SKIP]", StringComparison.Ordinal))];
            _totals.Skipped += skips.Length;
            Print([.. skips, $"== {item.Name}: done in {times}"]);
        }
        else
        {
            Print(ReadLog(item).TakeLast(TailLines));
            Fail(item.Name, end.ExitCode is null
                ? $"timed out after {end.Time.TotalSeconds:0} s (see {LogOf(item.Name)})"
                : $"{(item.Tests is null ? "exited" : "crashed")} with exit code {end.ExitCode} after {times} "
                    + $"(see {LogOf(item.Name)})");
        }

        KeepLog(item, hasFailed: _totals.Failed > failed);
        return new(_totals.Failed - failed, _totals.Skipped - skipped, end.Time, end.CpuTime, tests?.FailedSeed);
    }

    /// <summary>Repeats the failures and the reasons for skipped tests, and ends with the totals.</summary>
    public void Finish(TimeSpan elapsed)
    {
        File.WriteAllLines(Path.Combine(logs, "durations.tsv"), _tests.OrderByDescending(test => test.Seconds)
            .Select(test => string.Create(CultureInfo.InvariantCulture, $"{test.Seconds}\t{test.Name}")));
        foreach (TestCaseResult test in _tests.Where(test => test.Result == "Fail"))
        {
            output.WriteLine($"    {test.Name} [FAIL]");
            Print(test.Detail.Split('\n').Take(8).Select(line => $"      {Shorten(line)}"));
        }

        foreach (var reason in _tests.Where(test => test.Result == "Skip").GroupBy(test => test.Detail))
        {
            output.WriteLine($"skipped {reason.Count()}: {reason.Key}");
            output.WriteLine($"    in {string.Join(' ', reason.Select(test => test.Class).Distinct().Order())}");
        }

        Print(_problems.Select(problem => $"failed: {problem}"));
        output.WriteLine($"== finished in {elapsed.TotalSeconds:0} s ({_cpuTime.TotalSeconds:0} s of CPU)");
        output.WriteLine($"{_totals.Passed} passed, {_totals.Failed} failed, {_totals.Skipped} skipped");
    }

    /// <summary>The builds share a compiler, whose CPU time is not part of theirs.</summary>
    public void AddCompilerTime(TimeSpan cpuTime)
    {
        _cpuTime += cpuTime;
        output.WriteLine($"== the shared compiler took {cpuTime.TotalSeconds:0} s of CPU");
    }

    private void AddTests(WorkItem item, TestReport report, int exitCode, string times)
    {
        _tests.AddRange(report.Tests);
        _totals = (_totals.Passed + report.Passed, _totals.Failed + report.Failed, _totals.Skipped + report.Skipped);
        if (report.Failed > 0)
        {
            Print(ReadLog(item).Where(line => !Noise().IsMatch(line)));
            _problems.Add($"{item.Name}: {report.Failed} failed");
        }

        string seeds = report.NewSeeds == 0
            ? ""
            : $", with {report.NewSeeds} new seeds from {item.Environment.GetValueOrDefault("BROKER_SEARCH_SEED")}";
        output.WriteLine($"== {item.Name}: {report.Passed} passed, {report.Failed} failed, "
            + $"{report.Skipped} skipped in {times}{seeds}");
        if (report.Failed > 0)
            return;
        if (report.Tests.Count == 0)
            Fail(item.Name, "ran no test");
        else if (exitCode != 0)
            Fail(item.Name, $"exited with code {exitCode}");
        else if (item.MustMatch is var (file, prefixes))
            FailUnmatched(item, report, file, prefixes);
    }

    private void FailUnmatched(WorkItem item, TestReport report, string file, string[] prefixes)
    {
        foreach (string prefix in prefixes)
        {
            if (!report.Tests.Any(test => item.Tests!.Begins(test.Name, prefix)))
                Fail(item.Name, $"no test of its tier begins with {prefix}; correct {file}");
        }
    }

    /// <summary>The next run overwrites a log, but a rare failure must stay available.</summary>
    private void KeepLog(WorkItem item, bool hasFailed)
    {
        if (item.Tests?.Suite.FullName is { } suite && suite != item.Name)
            File.AppendAllLines(LogOf(suite), ReadLog(item));
        if (hasFailed)
            File.WriteAllLines(Path.Combine(logs, $"{item.Name}.failed.log"), ReadLog(item));
    }

    private string[] ReadLog(WorkItem item) => File.Exists(LogOf(item.Name)) ? File.ReadAllLines(LogOf(item.Name)) : [];

    private void Print(IEnumerable<string> lines)
    {
        foreach (string line in lines)
            output.WriteLine(line);
    }

    private static string Shorten(string line) => line[..Math.Min(line.Length, 300)];

    /// <summary>xunit's progress, and librdkafka's log.</summary>
    [GeneratedRegex(@"^ *(Discover|Starting:|Finished:|=== TEST|%[0-7]\|)")]
    private static partial Regex Noise();
}
