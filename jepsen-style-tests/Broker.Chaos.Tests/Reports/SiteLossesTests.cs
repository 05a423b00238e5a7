using Broker.Chaos.Checkers;
using Broker.Chaos.Histories;
using Broker.Chaos.Reports;
using Broker.Chaos.Tests.Stories;
using Xunit;
using static Broker.Chaos.Tests.Stories.Story;

namespace Broker.Chaos.Tests.Reports;

public sealed class SiteLossesTests
{
    [Fact]
    public void Rescued_records_are_counted_and_do_not_fail_the_run()
    {
        Verdict verdict = Judge(rescued: [1, 2], read: [At(0, 10), At(100, 13)]);

        Assert.True(verdict.IsValid);
        Assert.Equal(2, verdict.Findings.Single(each => each.Name == "lost-with-site").Count);
    }

    [Fact]
    public void A_missing_record_that_was_not_rescued_is_lost() =>
        Assert.Contains("lost-write", Failures(Judge(rescued: [2], read: [At(0, 10), At(100, 13)])));

    [Fact]
    public void A_rescued_record_that_survived_fails_the_run() => Assert.Contains(
        "garbage-read", Failures(Judge(rescued: [1, 2], read: [At(0, 10), At(1, 11), At(100, 13)])));

    [Fact]
    public void A_transaction_that_is_partly_rescued_is_torn() => Assert.Contains(
        "torn-by-site-loss", Failures(Judge(rescued: [2], read: [At(0, 10), At(1, 11), At(100, 13)])));

    private static string[] Failures(Verdict verdict) =>
        [.. verdict.Findings.Where(each => each.Allowed is null).Select(each => each.Name)];

    private static Verdict Judge(int[] rescued, PlacedValue[] read)
    {
        Story story = new Story().Sends(0, 0, 10, 0).Commits(0, To(0, 11, 1), To(0, 12, 2))
            .Tells(Functions.Rescued, new Steps([From(0, [.. rescued.Select(offset => At(offset, 0))])]))
            .Sends(0, 0, 13, 100).ReadsAll(1, 0, read);
        return Report.Of(new RunFacts(), story.ToHistory()).Verdict;
    }
}
