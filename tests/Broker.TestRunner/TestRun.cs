using System.Diagnostics;
using Broker.TestRunner.Checkouts;
using Broker.TestRunner.Jobs;
using Broker.TestRunner.Planning;
using Broker.TestRunner.Running;

namespace Broker.TestRunner;

/// <summary>One run of <c>scripts/test</c>: installs, builds, runs the plan and prints the totals.</summary>
internal sealed class TestRun(Checkout checkout, Options options, Plan plan, TextWriter output)
{
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly RunReport _report =
        new(output, Directory.CreateDirectory(checkout.PathOf(".build/tests")).FullName);

    /// <summary>Returns whether everything passed. After cancellation, the finished jobs are recorded.</summary>
    public async Task<bool> RunAsync(CancellationToken token)
    {
        Announce();
        if (plan.Jobs.Count > 0 || options is not { RunsJobs: true, Selection: not Selection.Gate, Checks: [] })
            await BuildAndTestAsync(token);
        if (options.Selection is Selection.Due or Selection.Full && options.RunsJobs)
            output.WriteLine($"== {JobListing.Summary(plan.Statuses())}");
        _report.Finish(_clock.Elapsed);
        return !_report.HasFailed;
    }

    private void Announce()
    {
        bool isWhole = options is { Filter: null, Suites: [] };
        string? line = options.Selection switch
        {
            Selection.Smoke when isWhole => "running a slice of every suite; --standard and --full run more",
            Selection.Standard when isWhole => "running the whole default tier; add --smoke for a slice of every suite",
            Selection.Gate => $"running the gate, with {string.Join(", ", plan.Jobs.Select(job => job.Job.Name))}",
            Selection.Due => plan.Jobs.Count == 0 ? "no job is due" : $"due: {JobListing.Summary(plan.Jobs)}",
            _ => null,
        };
        if (line is not null)
            output.WriteLine($"== {line}");
        if (options.RunsJobs && plan.Override is { } variable)
            output.WriteLine($"== {variable} is set, so the results are not recorded");
    }

    private async Task BuildAndTestAsync(CancellationToken token)
    {
        using var compiler = new CompilerServer(checkout, _report.LogOf("compiler"));
        var steps = new Steps(checkout, options, compiler.Pipe);
        var executor = new Executor(checkout, _report, output, _clock);
        output.WriteLine("== building; the first build takes a few minutes");
        using var building = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task<bool> build = executor.RunAsync(new Schedule([plan.Build(steps)], [], 1, budget: null), building.Token);
        if (!await InstallAsync(token))
        {
            await building.CancelAsync();
            await ((Task)build).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            token.ThrowIfCancellationRequested();
            _report.Fail("install", "the tools could not be installed; see above");
            return;
        }

        if (!await build)
            return;
        List<WorkItem> items = plan.Items(steps);
        if (items.Count == 0)
            _report.Fail("--filter", $"no test's name contains: {options.Filter} (tests of the full tier need --full)");
        foreach (Suite suite in items.Select(item => item.Tests?.Suite).OfType<Suite>())
            File.Delete(_report.LogOf(suite.FullName));

        var schedule = new Schedule(items, steps.For(items), options.Slots, options.Budget);
        if (!await executor.RunAsync(schedule, token))
            output.WriteLine("Stopped early, because a unit test failed.");
        if (schedule.Postponed.Count > 0)
            output.WriteLine($"== left for a later run, because of the budget: {schedule.Postponed.Count}");
        _report.AddCompilerTime(compiler.CpuTime());
    }

    /// <summary>Overlaps with the build. It keeps the terminal, because it may have to ask for a password.</summary>
    private async Task<bool> InstallAsync(CancellationToken token)
    {
        if (options is { Installs: false } or { Selection: Selection.Quick, Suites: [] })
            return true;
        string[] command =
            Steps.Shell(options.Selection == Selection.Smoke ? "install_smoke_tools" : "install_test_tools");
        using Process install = Process.Start(
            new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = checkout.Root })!;
        // Killing a package manager could leave the machine's packages broken, so it is left to finish.
        await install.WaitForExitAsync(token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return install is { HasExited: true, ExitCode: 0 };
    }
}
