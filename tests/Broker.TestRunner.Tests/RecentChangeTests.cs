using Broker.TestRunner.Checkouts;
using Broker.TestRunner.Jobs;
using Xunit;

namespace Broker.TestRunner.Tests;

/// <summary>No job has a result. Suite B's project references A's, and the gate can add the job "docs".</summary>
public sealed class RecentChangeTests : IDisposable
{
    private const string Nothing = "A Unchanged, B Unchanged, docs Unchanged";
    private const string Everything = "A Changed, B Changed, docs Changed";

    private readonly Clone _clone = new()
    {
        MoreJobs = [new("docs") { Command = "true", Gate = GateRule.IfChanged, Covers = ["docs/"] }],
    };

    public RecentChangeTests()
    {
        _clone.Write("docs/page.md", "text");
        _clone.Commit();
        _clone.CommitNothing(RecentChanges.Commits);
    }

    public void Dispose() => _clone.Dispose();

    [Theory]
    [InlineData("README.md", Nothing, "", "")]
    [InlineData("docs/é \"new\".md", "A Unchanged, B Unchanged, docs Changed", "docs", "docs")]
    [InlineData("tests/Broker.A.Tests/New.cs", "A Changed, B Unchanged, docs Unchanged", "A", "")]
    [InlineData("src/Broker.B/New.cs", "A Unchanged, B Changed, docs Changed", "B docs", "")]
    [InlineData("Directory.Packages.props", Everything, "A B docs", "docs")]
    public void A_change_counts_until_its_commit_is_no_longer_recent(
        string file, string states, string due, string gate)
    {
        _clone.Write(file, "changed");
        Assert.Equal((states, due, gate), Chosen());

        _clone.Commit();
        _clone.CommitNothing(RecentChanges.Commits - 1);
        Assert.Equal((states, due, gate), Chosen());

        _clone.CommitNothing(1);
        Assert.Equal((Nothing, "", ""), Chosen());
    }

    [Fact]
    public void A_file_that_is_moved_away_counts()
    {
        _clone.Git("mv", "docs/page.md", "page.md");
        Assert.Equal("docs", _clone.JobsOf("--gate"));

        _clone.Commit();
        Assert.Equal("docs", _clone.JobsOf("--gate"));
    }

    [Fact]
    public void A_merge_counts_with_everything_that_it_brought_in()
    {
        _clone.Git("checkout", "-q", "--detach");
        _clone.Write("docs/page.md", "changed");
        _clone.Commit();
        _clone.CommitNothing(RecentChanges.Commits);
        _clone.Git("checkout", "-q", "-");
        _clone.Git("merge", "-q", "--no-ff", "--no-edit", "-");

        Assert.Equal("docs", _clone.JobsOf("--gate"));
    }

    [Fact]
    public void The_job_that_covers_the_newest_change_comes_first()
    {
        _clone.Write("src/Broker.A/New.cs", "changed");
        _clone.Commit();
        Assert.Equal("A B docs", _clone.JobsOf("--due"));

        _clone.Write("docs/page.md", "changed");
        _clone.Commit();
        _clone.Write("src/Broker.B/New.cs", "changed");
        Assert.Equal("B docs A", _clone.JobsOf("--due"));
    }

    [Fact]
    public void In_a_shallow_clone_everything_has_changed()
    {
        _clone.Git("fetch", "-q", "--depth=2", $"file://{_clone.Root}");

        Assert.Equal((Everything, "A B docs", "docs"), Chosen());
    }

    [Fact]
    public void Without_git_everything_has_changed()
    {
        Directory.Delete($"{_clone.Root}/.git", recursive: true);

        Assert.Equal((Everything, "A B docs", "docs"), Chosen());
    }

    private (string States, string Due, string Gate) Chosen() =>
        (_clone.States(), _clone.JobsOf("--due"), _clone.JobsOf("--gate"));
}
