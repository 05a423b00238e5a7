using Broker.Chaos.Faults;
using Broker.Chaos.Network;
using Xunit;

namespace Broker.Chaos.Tests.Faults;

/// <summary>Each digit is a broker, and the link "12" leads from broker 1 to broker 2.</summary>
public sealed class RaftGroupsTests
{
    [Theory]
    [InlineData("123", "1", "", true)]
    [InlineData("123", "12", "", false)]
    [InlineData("123", "", "12 21 13 31", true)]
    [InlineData("123", "", "12 23 31", false)]
    [InlineData("123", "1", "12", true)]
    [InlineData("123", "1", "23", false)]
    [InlineData("123 345", "15", "", true)]
    [InlineData("123 345", "45", "", false)]
    [InlineData("123 12", "1", "", false)]
    [InlineData("123 12345", "", "13 14 24 25 35", false)]
    [InlineData("123 345", "3", "14 15 24", true)]
    [InlineData("123 345", "3", "14 15 24 25", false)]
    public void Each_group_needs_a_linked_majority_that_reaches_the_others(
        string groups, string down, string broken, bool isHealthy)
    {
        RaftGroups all = new(5, [.. groups.Split(' ').Select(group => new RaftGroup(Ids(group)))]);

        Assert.Equal(isHealthy, all.AreHealthy([new(down.Length, Ids(down), []), new(0, [], Links(broken))]));
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void Writes_also_need_the_minimum_of_in_sync_replicas(int minInSync, bool isHealthy) =>
        Assert.Equal(isHealthy, RaftGroups.AnyThree(3, minInSync).AreHealthy([new(1, [1], [])]));

    [Fact]
    public void A_rolling_restart_may_have_stopped_any_one_broker()
    {
        Impairment rolling = Impairment.Of(FaultCatalogue.Make("rolling"), [1, 2, 3], 3);

        Assert.True(RaftGroups.AnyThree(3).AreHealthy([rolling]));
        Assert.False(RaftGroups.AnyThree(3).AreHealthy([rolling, new(0, [], Links("12"))]));
    }

    [Theory]
    [InlineData("", "13 14 24", "1234")]
    [InlineData("3", "13 14 24", "12")]
    [InlineData("", "21 31 41", "1")]
    public void A_broker_reaches_others_over_two_way_links(string down, string broken, string reached) =>
        Assert.Equal(Ids(reached), new LinkGraph(4, Links(broken), Ids(down)).ReachOf([1]).Order());

    private static int[] Ids(string digits) => [.. digits.Select(digit => digit - '0')];

    private static Link[] Links(string pairs) =>
        [.. pairs.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Ids).Select(id => new Link(id[0], id[1]))];
}
