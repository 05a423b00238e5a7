using Broker.Chaos.Checkers;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness;
using Broker.Chaos.Histories;
using Broker.Chaos.Tests.Stories;
using Xunit;

namespace Broker.Chaos.Tests.Checkers;

/// <summary>
/// No checker counts that has not been seen to find what it is there for, and to let pass what is right.
/// </summary>
public sealed class EveryCheckerTests
{
    private static readonly Promises Promised = new(Unavailability: TimeSpan.FromSeconds(20))
    {
        Recovery = TimeSpan.FromSeconds(30),
    };

    private static readonly Flaw[] Flaws =
        [.. LogFlaws.All, .. TransactionFlaws.All, .. ClusterFlaws.All, .. QueueFlaws.All, .. LivenessFlaws.All];

    public static TheoryData<int, string> Numbered => [.. Flaws.Select((flaw, number) => (number, flaw.Name))];

    [Theory]
    [MemberData(nameof(Numbered))]
    public void It_rejects_a_bad_history(int number, string name)
    {
        IChecker checker = Judge.Checkers(Promised).Single(each => each.Name == name);

        Anomaly anomaly = Assert.Single(checker.Check(Flaws[number].Bad(new Story()).ToHistory()));

        Assert.Equal(name, anomaly.Name);
        Assert.NotEmpty(anomaly.What);
        Assert.NotEmpty(anomaly.Proof);
    }

    [Theory]
    [MemberData(nameof(Numbered))]
    public void It_accepts_a_good_history(int number, string name)
    {
        IChecker checker = Judge.Checkers(Promised).Single(each => each.Name == name);

        Assert.Empty(checker.Check(Flaws[number].Good(new Story()).ToHistory()).Select(anomaly => anomaly.What));
    }

    [Fact]
    public void Its_name_is_on_the_page()
    {
        string page = File.ReadAllText(Path.Combine(Tree.Root, "docs", "internals", "chaos-harness.md"));

        Assert.All(
            Judge.Checkers(Promised),
            checker => Assert.Contains($"`{checker.Name}`", page, StringComparison.Ordinal));
    }

    [Fact]
    public void None_is_left_out() => Assert.Equal(
        Judge.Checkers(Promised).Select(checker => checker.Name).Order(),
        Flaws.Select(flaw => flaw.Name).Distinct().Order());
}
