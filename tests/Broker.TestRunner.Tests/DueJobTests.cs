using Broker.TestRunner.Jobs;
using Xunit;

namespace Broker.TestRunner.Tests;

/// <summary>Suite B's project references A's, and each suite is one job.</summary>
public sealed class DueJobTests : IDisposable
{
    private readonly Clone _clone = new();

    public void Dispose() => _clone.Dispose();

    [Theory]
    [InlineData("README.md", "A Passed, B Passed")]
    [InlineData("tests/Broker.A.Tests/New.cs", "A Stale, B Passed")]
    [InlineData("src/Broker.B/New.cs", "A Passed, B Stale")]
    [InlineData("src/Broker.A/New.cs", "A Stale, B Stale")]
    [InlineData("src/Directory.Build.props", "A Stale, B Stale")]
    [InlineData("Directory.Packages.props", "A Stale, B Stale")]
    public async Task A_job_is_stale_once_a_file_that_it_is_built_from_changes(string file, string states)
    {
        Assert.Equal("A Changed, B Changed", _clone.States());
        await _clone.RunAsync("--due");
        _clone.Commit();

        _clone.Write(file, "changed");

        Assert.Equal(states, _clone.States());
    }

    [Fact]
    public async Task A_result_for_uncommitted_files_holds_once_they_are_committed()
    {
        _clone.Write("src/Broker.A/New.cs", "changed");
        await _clone.RunAsync("--due");
        _clone.Commit();

        Assert.Contains("no job is due", await _clone.RunAsync("--due"));
    }

    [Fact]
    public async Task A_job_whose_files_change_while_it_runs_is_not_recorded()
    {
        _clone.SetTests("B", "report Pass; echo changed >src/Broker.B/New.cs; ln -s absent src/Broker.B/lock");

        Assert.Contains("B: not recorded, because its files changed", await _clone.RunAsync("--due"));
        Assert.Equal("A Passed, B Changed", _clone.States());
    }

    [Fact]
    public async Task Skipping_neither_passes_a_job_nor_clears_its_failure()
    {
        _clone.MoreJobs = [Command("own", "echo 'Some.Test [SKIP]'")];
        _clone.SetTests("A", "report Fail");
        await _clone.RunAsync("--job A");
        _clone.SetTests("A", "report Pass Skip");
        _clone.SetTests("B", "report Pass Skip");

        await _clone.RunAsync("--due");

        Assert.Equal("A Failed, B Skipped, own Skipped", _clone.States());
        _clone.Write("src/Broker.B/New.cs", "changed");
        Assert.Equal("A Failed, B Stale, own Stale", _clone.States());
    }

    [Fact]
    public async Task Without_git_no_job_counts_as_passed()
    {
        Directory.Delete($"{_clone.Root}/.git", recursive: true);

        Assert.EndsWith("passed", await _clone.RunAsync("--due"));
        Assert.Equal("A Stale, B Stale", _clone.States());
    }

    [Fact]
    public async Task A_stopped_run_keeps_its_results_kills_its_tests_and_continues_in_another_clone()
    {
        _clone.SetTests("B", "sleep 600 & echo $! >.build/new; mv .build/new .build/child; wait");
        _clone.Cache = $"{_clone.Root}/.build/cache";
        using var stop = new CancellationTokenSource();
        Task run = _clone.RunAsync("--due --jobs 1", stop.Token);
        while (!File.Exists($"{_clone.Root}/.build/child") && !run.IsCompleted)
            await Task.Delay(20, TestContext.Current.CancellationToken);

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);
        string child = $"/proc/{_clone.Read(".build/child").Trim()}/cmdline";
        Assert.Equal("", File.Exists(child) ? File.ReadAllText(child) : "");
        using var other = new Clone { Cache = _clone.Cache };
        Assert.Equal("A Passed, B Changed", other.States());
        Assert.EndsWith("1 passed, 0 failed, 0 skipped\npassed", await other.RunAsync("--due"));
    }

    [Fact]
    public async Task A_failed_search_repeats_its_seeds_until_it_passes_and_then_gets_new_ones()
    {
        const string Log = "echo $BROKER_SEARCH_SEED >>.build/seeds; ";
        foreach (string result in new[] { "Fail", "Fail", "Pass", "Pass" })
        {
            _clone.SetTests("A", $"{Log}report {result}");
            await _clone.RunAsync("--job A");
            _clone.Commit();
            Assert.StartsWith($"A {result}ed", _clone.States());
        }

        int[] seeds = [.. _clone.Read(".build/seeds").Trim().Split('\n').Select(int.Parse)];
        Assert.Equal([seeds[0], seeds[0]], seeds[1..3]);
        Assert.NotEqual(seeds[0], seeds[3]);
    }

    [Fact]
    public async Task A_search_that_failed_late_is_repeated_from_just_before_that_seed()
    {
        _clone.SetTests(
            "A", "report Fail; sed -i 's|<reason>|<failure/><output>new seeds: 100 to 900</output>&|' $file");

        Assert.Contains("with 801 new seeds", await _clone.RunAsync("--job A"));
        Assert.Equal(898, _clone.PlanOf("--job A").Jobs.Single().FirstNewSeed(_clone.Commit()));
    }

    [Fact]
    public async Task Failed_jobs_come_first_then_new_ones_then_the_oldest_and_last_those_that_skip()
    {
        _clone.MoreJobs = [Command("old", "true"), Command("recent", "true"), Command("new", "true")];
        _clone.SetTests("A", "report Pass Skip");
        _clone.SetTests("B", "report Fail");
        await _clone.RunAsync("--job A --job B");
        _clone.Write(JobResults.OwnFile, _clone.Read(JobResults.OwnFile) + """
            recent passed - 2001-01-02T00:00:00.000Z 1 1 - - -
            old passed - 2001-01-01T00:00:00.000Z 1 1 - - -
            """.Replace(' ', '\t'));

        Assert.Equal("B new old recent A", _clone.JobsOf("--due"));
    }

    [Fact]
    public async Task A_result_replaces_the_last_one_of_its_job_and_a_corrupt_line_is_dropped()
    {
        _clone.Write(JobResults.OwnFile, "A\tpassed\tcorrupt\n");
        Assert.Equal("A Changed, B Changed", _clone.States());

        await _clone.RunAsync("--full --jobs 1");
        await _clone.RunAsync("--job A");

        Assert.Matches("^# job.*\nB\tpassed.*\nA\tpassed.*\n$", _clone.Read(JobResults.OwnFile));
    }

    [Fact]
    public async Task After_the_last_feature_a_fix_needs_only_the_jobs_that_cover_it()
    {
        string feature = _clone.Commit();
        await _clone.RunAsync("--due");
        _clone.Write("src/Broker.A/Fix.cs", "changed");
        string later = _clone.Commit();

        Assert.Equal("A Stale, B Passed", _clone.States($"--due --since {feature}"));
        Assert.Equal("A Stale, B Stale", _clone.States($"--due --since {later}"));
    }

    [Fact]
    public async Task The_gate_runs_a_job_until_it_has_passed_with_what_it_covers()
    {
        _clone.MoreJobs =
            [Command("docs", "test ! -f docs/broken") with { Gate = GateRule.IfChanged, Covers = ["docs/"] }];
        _clone.Write("docs/page.md", "text");
        Assert.Contains("== docs: done", await _clone.RunAsync("--gate"));

        _clone.Write("src/Broker.A/New.cs", "changed");
        Assert.Empty(_clone.PlanOf("--gate").Jobs);
        _clone.Write("docs/broken", "");
        Assert.EndsWith("failed", await _clone.RunAsync("--gate"));
        Assert.Single(_clone.PlanOf("--gate").Jobs);
    }

    [Fact]
    public void Shards_divide_the_jobs() => Assert.Equal(
        ["A Changed", "B Changed"], [_clone.States("--due --shard 1/2"), _clone.States("--due --shard 2/2")]);

    private static Job Command(string name, string command) => new(name) { Command = command };
}
