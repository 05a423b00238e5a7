using Broker.Chaos.Network;
using Broker.Chaos.Sweeps;
using Xunit;

namespace Broker.Chaos.Tests.Sweeps;

public sealed class LinkPatternTests
{
    [Theory]
    [InlineData(3, 128, 74)]
    [InlineData(5, 24, 24)]
    public void The_patterns_of_a_sweep_are_distinct(int brokers, int count, int withMajority)
    {
        LinkPattern[] all = [.. LinkPattern.Select(brokers, [])];

        Assert.Equal(count, all.DistinctBy(each => (each.Fault, string.Concat(each.Broken))).Count());
        Assert.Equal(withMajority, all.Count(each => each.LeavesMajority(brokers)));
    }

    [Fact]
    public void Prefixes_select_each_pattern_once() => Assert.Equal(
        ["drop-05", "dial-60", "dial-61", "dial-62", "dial-63"],
        LinkPattern.Select(3, ["dial-6, drop-05", "dial-61"]).Select(each => each.Name));

    [Theory]
    [InlineData(1, "drop-09 (1>2 2>3)")]
    [InlineData(3, "drop-09 (3>2 2>1)")]
    public void Broker_1_stands_for_the_metadata_leader(int leader, string placed) =>
        Assert.Equal(placed, $"{LinkPattern.OfThree(LinkFault.Drop, 9).Place(leader)}");
}
