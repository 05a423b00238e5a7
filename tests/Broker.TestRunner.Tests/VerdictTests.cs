using Xunit;

namespace Broker.TestRunner.Tests;

/// <summary>The exit code of <c>scripts/test</c> decides whether a change lands.</summary>
public sealed class VerdictTests : IDisposable
{
    private readonly Clone _clone = new();

    public void Dispose() => _clone.Dispose();

    [Theory]
    [InlineData("report Pass Skip", "skipped 1: why\n    in One", "2 passed, 0 failed, 1 skipped\npassed")]
    [InlineData("report Pass Fail; exit 1", "Broker.A.Tests: 1 failed", "2 passed, 1 failed, 0 skipped\nfailed")]
    [InlineData("true", "crashed with exit code 0", "1 passed, 1 failed, 0 skipped\nfailed")]
    [InlineData("echo '<assembly>' >$file", "crashed", "1 passed, 1 failed, 0 skipped\nfailed")]
    [InlineData("report", "ran no test", "1 passed, 1 failed, 0 skipped\nfailed")]
    [InlineData("report Pass; exit 3", "exited with code 3", "2 passed, 1 failed, 0 skipped\nfailed")]
    [InlineData("report Pass; sed -i s/\"'0'\"/\"'1'\"/ $file", "1 failed", "2 passed, 1 failed, 0 skipped\nfailed")]
    [InlineData("report Pass; sed -i s/One/Two/ $file", "correct tests/slices.txt", "1 failed, 0 skipped\nfailed")]
    [InlineData("report Pass; sleep 600 &", "left processes behind", "2 passed, 1 failed, 0 skipped\nfailed")]
    public async Task Only_a_run_whose_suites_all_succeed_passes(string tests, string reason, string ending)
    {
        _clone.SetTests("A", tests);

        string output = await _clone.RunAsync("--standard");

        Assert.Contains(reason, output);
        Assert.EndsWith(ending, output);
    }

    [Fact]
    public async Task A_failed_check_fails_the_run_and_its_log_outlives_the_next_run()
    {
        _clone.Write("check", "#!/bin/sh\necho broken; exit 1");
        Assert.EndsWith("2 passed, 1 failed, 0 skipped\nfailed", await _clone.RunAsync("--check mine=./check"));

        Assert.EndsWith("passed", await _clone.RunAsync("--check mine=true"));
        Assert.Equal("broken\n", _clone.Read(".build/tests/mine.failed.log"));
    }

    [Fact]
    public async Task A_filter_that_matches_nothing_fails_although_a_check_passes()
    {
        _clone.SetTests("A", "true");

        Assert.EndsWith("1 failed, 0 skipped\nfailed", await _clone.RunAsync("--suite A --filter x --check a=true"));
    }

    [Fact]
    public async Task The_result_file_of_an_earlier_run_does_not_count()
    {
        await _clone.RunAsync("--standard");
        _clone.SetTests("A", "true");

        Assert.EndsWith("failed", await _clone.RunAsync("--standard"));
    }

    [Fact]
    public async Task No_test_runs_after_a_failed_build()
    {
        _clone.Write("scripts/lib/test-steps.sh", "compiler_server() { :; }; build_most() { false; }");

        Assert.EndsWith("0 passed, 1 failed, 0 skipped\nfailed", await _clone.RunAsync("--full"));
        Assert.Equal("A Changed, B Changed", _clone.States());
    }

    [Fact]
    public async Task A_failed_unit_test_ends_a_run_that_fails_fast_while_others_run()
    {
        _clone.SetTests("A", "report Fail");
        _clone.SetTests("B", "sleep 600");

        Assert.Contains("Stopped early", await _clone.RunAsync("--fail-fast --jobs 2"));
    }

    [Theory]
    [InlineData("--check a=true --check a=false", "two jobs are named a")]
    [InlineData("--check native=false", "two jobs are named native")]
    [InlineData("--job A --suite B", "--job names no job of that suite")]
    [InlineData("--gate --suite A", "--suite does not apply to --gate")]
    [InlineData("--suite C", "no such suite: C")]
    [InlineData("--job C", "no such job: C")]
    [InlineData("--due --since nothing", "--since needs a commit")]
    [InlineData("--scenario x", "needs the Interop suite")]
    [InlineData("--due --full", "use either --due or --full")]
    [InlineData("--budget 40m", "--budget needs --due")]
    [InlineData("--due --budget 40", "with a unit")]
    [InlineData("--due --budget 0m", "positive time")]
    [InlineData("--due --shard 5/4", "K from 1 to N")]
    [InlineData("--due --filter x", "do not apply to --due")]
    [InlineData("--jobs 0", "positive number")]
    [InlineData("--check Lint=true", "lowercase letters")]
    [InlineData("--all", "unknown option '--all'")]
    public async Task A_mistake_in_the_options_is_refused(string arguments, string message) => Assert.Contains(
        message, (await Assert.ThrowsAsync<UsageException>(() => _clone.RunAsync(arguments))).Message);

    [Theory]
    [InlineData("Broker.A.Tests One\nBroker.B.Tests", "Broker.B.Tests has no slice")]
    [InlineData("Broker.A.Tests One\nBroker.B.Tests *\nC *", "names C, which is not a suite")]
    public async Task Every_suite_has_a_slice(string slices, string message)
    {
        _clone.Write("tests/slices.txt", slices);

        Assert.Contains(message, (await Assert.ThrowsAsync<UsageException>(() => _clone.RunAsync("--smoke"))).Message);
    }

    [Theory]
    [InlineData("90s", 90)]
    [InlineData("40m", 2400)]
    [InlineData("1h30m", 5400)]
    [InlineData("0.5h", 1800)]
    public void A_budget_has_units(string budget, int seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), Options.Parse(["--due", "--budget", budget]).Budget);
}
