using System.Text.RegularExpressions;
using Broker.TestRunner.Checkouts;
using Broker.TestRunner.Jobs;
using Broker.TestRunner.Planning;
using Xunit;
using Tier = Broker.TestRunner.Planning.Tier;

namespace Broker.TestRunner.Tests;

/// <summary>The catalog of this checkout.</summary>
public sealed class JobCatalogTests
{
    private static readonly Checkout Checkout = new(Clone.RealRoot);
    private static readonly List<Suite> Suites = Suite.FindAll(Checkout);
    private static readonly List<Job> Jobs = JobCatalog.Create(Suites);

    [Fact]
    public void Names_are_unique() =>
        Assert.DoesNotContain(Jobs.CountBy(job => job.Name, StringComparer.OrdinalIgnoreCase), name => name.Value > 1);

    [Fact]
    public void Every_test_belongs_to_one_job_of_each_tier_and_so_does_a_new_one() => Assert.All(Suites, suite =>
    {
        Job[] jobs = [.. Jobs.Where(job => job.Tests?.Suite == suite && !job.IsRepeat).DistinctBy(job => job.Family)];
        Assert.Equal(suite.HasFullTier, jobs.Any(job => job.Tests!.Tier == Tier.Full));
        Assert.True(suite.Kind != SuiteKind.Processes || jobs.Any(job => job.Tests!.Tier == Tier.Default));
        foreach (string test in TestsOf(suite).Append($"{suite.FullName}.New.Test"))
        {
            foreach (IGrouping<Tier, Job> tier in jobs.GroupBy(job => job.Tests!.Tier))
                Assert.Single(tier, job => job.Tests!.Selects(test));
        }
    });

    [Fact]
    public void Every_prefix_begins_the_name_of_a_test() => Assert.Empty(
        from job in Jobs.Where(each => each.Tests is not null)
        let tests = TestsOf(job.Tests!.Suite)
        from prefix in job.Tests!.Prefixes
        where !tests.Any(test => job.Tests!.Begins(test, prefix))
        select $"{job.Name}: {prefix}");

    [Fact]
    public void Every_path_that_a_job_covers_or_reads_exists() => Assert.Empty(
        from job in Jobs
        from path in job.Covers.Concat(job.Reads)
        where Checkout.Fingerprint([path]) is { } files && files == Checkout.Fingerprint([])
        select $"{job.Name}: {path}");

    [Fact]
    public void The_inputs_of_a_suite_include_linked_files_and_indirect_references()
    {
        HashSet<string> inputs = ProjectInputs.Of(Checkout, Suites.Single(suite => suite.Name == "Simulation").Project);

        Assert.Superset(new HashSet<string> { "src/Broker.Generators/", "tests/Broker.Raft.Tests/Worlds/" }, inputs);
        Assert.DoesNotContain("src/Broker.Cli/", inputs);
    }

    /// <summary>From the sources, because the other suites may not be built.</summary>
    private static List<string> TestsOf(Suite suite) =>
    [
        .. from file in Directory.EnumerateFiles(Checkout.PathOf(suite.Folder), "*.cs", SearchOption.AllDirectories)
           where !file.Contains("/obj/", StringComparison.Ordinal)
           let source = File.ReadAllText(file)
           let space = Regex.Match(source, @"^namespace ([\w.]+);", RegexOptions.Multiline).Groups[1].Value
           where space.StartsWith(suite.FullName, StringComparison.Ordinal)
           // A class may inherit its tests from another class of its file.
           from type in Regex.Matches(source, @"^(?:public|internal) (?:\w+ )*class (\w+)", RegexOptions.Multiline)
           from method in Regex.Matches(source, @"(?:public|internal) (?:async )?(?:void|Task|Property) (\w+)\(")
           select $"{space}.{type.Groups[1].Value}.{method.Groups[1].Value}",
    ];
}
