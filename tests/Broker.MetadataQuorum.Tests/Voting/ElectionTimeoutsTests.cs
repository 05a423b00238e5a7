using Broker.Model;
using Xunit;

namespace Broker.MetadataQuorum.Tests;

public sealed class ElectionTimeoutsTests
{
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(600);

    /// <summary>A flush and an answer fit between any two.</summary>
    [Theory]
    [InlineData(1, 2, 3)]
    [InlineData(7, 1000, 30)]
    [InlineData(1, 2, 3, 4, 5)]
    public void No_two_voters_stand_at_the_same_moment(params int[] ids)
    {
        BrokerId[] voters = [.. ids.Select(id => new BrokerId(id))];
        (TimeSpan Shortest, TimeSpan Longest)[] all =
            [.. voters.Select(voter => ElectionTimeouts.Of(voter, voters, Shortest, Longest)).Order()];

        Assert.Equal(Shortest, all[0].Shortest);
        Assert.True(all[^1].Longest <= Longest);
        Assert.All(all[1..].Zip(all), pair => Assert.True(
            pair.First.Shortest - pair.Second.Longest >= (Longest - Shortest) / (2 * ids.Length)));
    }
}
