using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Installation;

/// <summary>The libraries of <c>scripts/test</c>, whose exit code decides whether a change lands.</summary>
public sealed class TestRunnerTests : IDisposable
{
    private const string Passing = "echo '  Suite  Total: 3, Errors: 0, Failed: 0, Skipped: 1, Not Run: 0'";
    private const string Failing = "echo '  Suite  Total: 3, Errors: 0, Failed: 1, Skipped: 0, Not Run: 0'";

    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("runner-");

    public void Dispose() => _state.Delete(recursive: true);

    [Theory]
    [InlineData($"add_job test background Suite '' {Passing}", "2 passed, 0 failed, 1 skipped\nexit 0")]
    [InlineData($"add_job test foreground Suite-1 '' {Failing}", "2 passed, 1 failed, 0 skipped\nexit 1")]
    [InlineData("add_job test foreground Suite '' true", "0 passed, 1 failed, 0 skipped\nexit 1")]
    [InlineData("add_job test alone Suite '' echo '  Suite  Total: 0'", "0 passed, 1 failed, 0 skipped\nexit 1")]
    [InlineData(
        $"add_job step background lint '' false; add_job test foreground Suite absent {Passing}",
        "2 passed, 1 failed, 1 skipped\nexit 1")]
    [InlineData(
        $"add_job test foreground Suite native {Passing}; add_job step foreground native '' false",
        "0 passed, 1 failed, 0 skipped\nexit 1")]
    [InlineData("add_job step background a '' false; add_job step background a '' true", "of its own\nexit 1")]
    public async Task Only_a_run_whose_jobs_all_succeed_passes(string jobs, string ending) =>
        Assert.EndsWith(ending, await RunAsync($"{jobs}; run_jobs; report_totals ''"));

    [Fact]
    public async Task A_failed_job_that_is_waited_for_ends_the_wait_while_others_run() => Assert.EndsWith(
        "failed while 1 running\nexit 0",
        await RunAsync($$"""
            add_job step background long '' sleep 600; add_job test foreground Suite '' {{Failing}}
            run_jobs Suite long || echo "failed while ${#running[@]} running"
            stop_jobs
            """));

    [Theory]
    [InlineData("foreground", "running a b c")]
    [InlineData("alone", "running a")]
    public async Task One_job_that_waits_for_timers_runs_beside_a_full_foreground(string lane, string expected) =>
        Assert.Equal($"{expected}\nexit 0", await RunAsync($$"""
            add_job step {{lane}} a '' true; add_job step foreground b '' true
            add_job step timers c '' true; add_job step timers d '' true
            start_ready_jobs; start_ready_jobs
            echo running $(printf '%s\n' "${running[@]}" | sort)
            wait
            """));

    [Theory]
    [InlineData("foreground", "running a c d")]
    [InlineData("timers", "running a c d")]
    [InlineData("background", "running a c d e")]
    [InlineData("alone", "running a")]
    public async Task A_job_for_either_lane_takes_a_free_slot_once_it_is_ready(string lane, string expected) =>
        Assert.Equal($"{expected}\nexit 0", await RunAsync($$"""
            add_job step {{lane}} a '' true; add_job step either b a true
            for name in c d e f; do add_job step either $name '' true; done
            start_ready_jobs; start_ready_jobs
            echo running $(printf '%s\n' "${running[@]}" | sort)
            wait
            """));

    [Theory]
    [InlineData(@"# Comment\n\nA One\r\nB *\nA Two.b", "0 failed\nexit 0")]
    [InlineData(@"A One Three\nB *", "begins with A.Three; correct tests/slices.txt\n1 failed\nexit 0")]
    [InlineData(@"A One\nB", "B has no slice; add a few of its quick tests to slices\nexit 1")]
    [InlineData(@"A One\nB *\nC *", "names C, which is not a suite (see --list)\nexit 1")]
    public async Task Every_suite_has_a_slice_whose_entries_all_match(string slices, string ending) =>
        Assert.EndsWith(ending, await RunAsync($"""
            . "$1/lib/test-slices.sh"; cd "$STATE"
            printf '{slices}' >slices; printf '<test name="%s" />' A.One.a A.Two.b B.Three.c >results
            read_slices slices A B; check_slice A results; check_slice B results
            echo "$failed failed"
            """));

    [Theory]
    [InlineData("true", "restored\nexit 0")]
    [InlineData("store_release release other built", "exit 1")]
    [InlineData("sed -i s/restored/modified/ cache/*", "exit 1")]
    [InlineData("BROKER_RELEASE_CACHE=built/file store_release release key built 2>log", "restored\nexit 0")]
    public async Task A_cached_release_is_used_only_if_it_is_intact_and_has_the_key(string change, string expected) =>
        Assert.Equal(expected, await RunAsync($"""
            . "$1/lib/release-cache.sh"; cd "$STATE"; BROKER_RELEASE_CACHE=cache
            mkdir built copy; echo restored >built/file
            store_release release key built; {change}
            restore_release release key copy; cat copy/file
            """));

    private async Task<string> RunAsync(string jobs) => (await ChildProcess.RunAsync("bash", [
        "-c",
        $"""
        (
            set -euo pipefail
            . "$1/lib/build.sh"; STATE=$2; . "$1/lib/test-jobs.sh"
            mkdir -p "$LOGS"; pipe=none slots=([foreground]=2 [background]=1)
            {jobs}
        ) 2>&1
        echo "exit $?"
        """,
        "test", Tree.Scripts, _state.FullName])).Trim();
}
