using Broker.TestRunner.Jobs;
using Xunit;

namespace Broker.TestRunner.Tests;

/// <summary>Two clones with the same files and one cache. Suite B's project references A's.</summary>
public sealed class SharedResultTests : IDisposable
{
    private readonly Clone _first = new();
    private readonly Clone _second = new();

    public SharedResultTests() => _first.Cache = _second.Cache = $"{_first.Root}/.build/cache";

    public void Dispose()
    {
        _first.Dispose();
        _second.Dispose();
    }

    [Fact]
    public async Task A_job_that_passed_on_the_same_inputs_is_not_repeated()
    {
        await _first.RunAsync("--due");
        _first.Write("src/Broker.A/New.cs", "changed");
        await _first.RunAsync("--due");

        Assert.Contains("no job is due", await _second.RunAsync("--due"));
        _second.Write("src/Broker.A/New.cs", "changed");
        Assert.Equal("A Passed, B Passed", _second.States());
        _second.Write("src/Broker.A/New.cs", "changed differently");
        Assert.Equal("A Changed, B Stale", _second.States());
    }

    [Fact]
    public async Task The_gate_leaves_out_a_job_that_passed_with_what_it_covers()
    {
        _first.MoreJobs = _second.MoreJobs =
            [new("docs") { Command = "true", Gate = GateRule.IfChanged, Covers = ["docs/"] }];
        _first.Write("docs/page.md", "text");
        _second.Write("docs/page.md", "text");
        Assert.Equal("docs", _second.JobsOf("--gate"));

        await _first.RunAsync("--gate");

        _second.Write("src/Broker.A/New.cs", "changed");
        Assert.Equal("", _second.JobsOf("--gate"));
        _second.Write("docs/page.md", "changed");
        Assert.Equal("docs", _second.JobsOf("--gate"));
    }

    [Fact]
    public async Task A_failure_replaces_a_success_on_the_same_inputs_but_skipping_does_not()
    {
        await _first.RunAsync("--due");
        _second.SetTests("A", "report Fail");
        _second.SetTests("B", "report Pass Skip");

        await _second.RunAsync("--full");

        Assert.Equal("A Failed, B Passed", _first.States());
    }

    [Fact]
    public async Task A_failure_stays_until_a_later_run_passes()
    {
        await _first.RunAsync("--job A");
        _second.Write("src/Broker.A/New.cs", "changed");
        _second.SetTests("A", "report Fail");
        await _second.RunAsync("--job A");
        File.Delete($"{_second.Root}/src/Broker.A/New.cs");
        Assert.Equal(("A Passed", "A Failed"), (_first.States("--job A"), _second.States("--job A")));

        await _first.RunAsync("--job A");

        Assert.Equal("A Passed", _second.States("--job A"));
    }

    [Fact]
    public async Task An_empty_variable_turns_sharing_off()
    {
        _first.Cache = "";

        await _first.RunAsync("--due");

        Assert.Equal(("A Passed, B Passed", "A Changed, B Changed"), (_first.States(), _second.States()));
        Assert.False(File.Exists($"{_first.Root}/jobs.tsv"));
    }

    [Fact]
    public async Task A_cache_that_cannot_be_written_does_not_fail_the_run()
    {
        _first.Write(".build/cache", "a file");

        string output = await _first.RunAsync("--due");

        Assert.Contains("A: not shared with other clones; set BROKER_RELEASE_CACHE", output);
        Assert.EndsWith("passed", output);
        Assert.Equal("A Passed, B Passed", _first.States());
    }

    [Fact]
    public void A_full_file_drops_its_oldest_result()
    {
        JobResult result = new("A", Outcome.Passed, null, DateTime.UnixEpoch, 1, 1, null, "new", "covered");
        string path = $"{_first.Root}/results.tsv";
        File.WriteAllLines(path, Enumerable.Range(0, ResultFile.MaxResults)
            .Select(number => (result with { Inputs = $"{number}" }).Format()));

        new ResultFile(path).Add(result, replaces: _ => false);

        List<JobResult> results = new ResultFile(path).Read();
        Assert.Equal((ResultFile.MaxResults, "1", result), (results.Count, results[0].Inputs, results[^1]));
    }
}
