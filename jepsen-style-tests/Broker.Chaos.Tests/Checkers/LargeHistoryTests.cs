using System.Diagnostics;
using Broker.Chaos.Checkers;
using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Formats;
using Broker.Chaos.Reports;
using Broker.Chaos.Tests.Models;
using Xunit;

namespace Broker.Chaos.Tests.Checkers;

public sealed class LargeHistoryTests : IDisposable
{
    /// <summary>Selects one workload.</summary>
    private const string WorkloadVariable = "BROKER_LARGE_HISTORY";
    private const string HeapVariable = "DOTNET_GCHeapHardLimit";
    private const long Memory = 1L << 30;

    /// <summary>What .NET grants a process in a container of that size.</summary>
    private const long Heap = Memory / 4 * 3;

    private static readonly Dictionary<string, string> Planted = new()
    {
        ["queue"] = "lost-write",
        ["txn"] = "G1a",
        ["group"] = "nonmonotonic-commit",
        ["bank"] = "bank-total",
        ["share"] = "unfinished-job",
        ["register"] = "nonlinearizable",
        ["topics"] = "undead-topic",
    };

    private readonly string _folder = Directory.CreateTempSubdirectory("large-history-").FullName;

    public static TheoryData<string> Workloads =>
        Environment.GetEnvironmentVariable(WorkloadVariable) is { } only ? [only] : [.. Planted.Keys];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [MemberData(nameof(Workloads))]
    public void The_one_mistake_in_a_run_is_found(string workload) => Check(workload, operations: 10_000);

    [Fact]
    public void A_fault_does_not_cost_a_pass_over_the_history()
    {
        Assert.InRange(AllocatedWith(faults: 100), 1, 2 * AllocatedWith(faults: 1));

        // Each operation that is read is a new object.
        static long AllocatedWith(int faults)
        {
            History history = LargeRun.Record("queue", 20_000, 20_000 / faults);
            long before = GC.GetAllocatedBytesForCurrentThread();
            Assert.InRange(Report.Of(new RunFacts(), history).Faults.Length, faults, faults + 2);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    /// <summary>Runs itself in a child process, because a heap limit can only be set at the start.</summary>
    [Theory]
    [MemberData(nameof(Workloads))]
    [Trait("Tier", "Full")]
    public async Task Ten_million_operations_fit_in_one_gibibyte(string workload)
    {
        ITestOutputHelper log = TestContext.Current.TestOutputHelper!;
        if (Environment.GetEnvironmentVariable(HeapVariable) is not null)
        {
            Assert.Equal(Heap, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
            Check(workload, operations: 10_000_000);
            using var self = Process.GetCurrentProcess();
            log.WriteLine($"{workload}: peak resident memory {self.PeakWorkingSet64 >> 20} MiB");
            Assert.InRange(self.PeakWorkingSet64, 1, Memory);
            return;
        }

        string[] arguments = ["-method", $"*.{nameof(Ten_million_operations_fit_in_one_gibibyte)}", "-showLiveOutput"];
        using Process child = Process.Start(new ProcessStartInfo(Environment.ProcessPath!, arguments)
        {
            Environment = { [WorkloadVariable] = workload, [HeapVariable] = $"{Heap:x}" },
            RedirectStandardOutput = true,
        })!;
        CancellationToken token = TestContext.Current.CancellationToken;
        using CancellationTokenRegistration kill = token.Register(child.Kill);
        string output = await child.StandardOutput.ReadToEndAsync(token);
        await child.WaitForExitAsync(token);

        log.WriteLine(output);
        Assert.True(child.ExitCode == 0 && output.Contains("peak resident memory", StringComparison.Ordinal), output);
    }

    private static T Measure<T>(string step, Func<T> run)
    {
        (long start, TimeSpan cpu) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        T result = run();
        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{step}: {Stopwatch.GetElapsedTime(start).TotalSeconds:0} s, "
            + $"{(Environment.CpuUsage.TotalTime - cpu).TotalSeconds:0} s of CPU time, "
            + $"{Environment.WorkingSet >> 20} MiB resident");
        return result;
    }

    private void Check(string workload, int operations)
    {
        History history = Measure("record", () => LargeRun.Record(workload, operations));

        // The files take gigabytes, and are streamed in the same way for every workload.
        if (workload == "group")
        {
            string path = Measure("write", () =>
            {
                HistoryFile.Write(history, _folder);
                return Path.Combine(_folder, HistoryFile.JsonName);
            });
            history = Measure("read", () => HistoryFile.Read(path));
        }

        RunFacts facts = new() { Promises = new Promises(TimeSpan.FromMinutes(1)) };
        Report report = Measure("check", () => Report.Of(facts, history));
        string page = Measure("report", () =>
        {
            ReportFolder.WriteVerdict(_folder, report);
            return File.ReadAllText(Path.Combine(_folder, ReportFolder.PageName));
        });

        // A lost write is also never seen, and readers skip it.
        string[] implied = workload == "queue" ? ["unseen", "poll-skip", "int-poll-skip"] : [];
        Finding found = Assert.Single(report.Verdict.Failures, each => !implied.Contains(each.Name));
        Assert.Equal((Planted[workload], 1), (found.Name, found.Count));
        Assert.Contains($"<details id=\"{found.Name}\" class=\"failure\"", page, StringComparison.Ordinal);
        Assert.InRange(history.Operations.Count, 2 * operations, int.MaxValue);
    }
}
