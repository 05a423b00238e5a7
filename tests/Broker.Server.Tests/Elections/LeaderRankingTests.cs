using Broker.Metadata;
using Broker.Model;
using Broker.Server.Elections;
using Xunit;

namespace Broker.Server.Tests.Elections;

/// <summary>Broker 1 leads a partition on brokers 1 to 4, and broker 2 leads another.</summary>
public sealed class LeaderRankingTests
{
    private static readonly BrokerId[] All = Ids("1234");
    private static readonly PartitionId Partition = new(new TopicId(Guid.NewGuid()), 0);

    /// <param name="links">For brokers 1, 2 and so on, their two-way peers; a dash if they have not reported.</param>
    [Theory]
    [InlineData("1234", "", "234 - - -", 3, null)]
    [InlineData("124", "", "234 - - -", 4, null)]
    [InlineData("1", "", "234 - - -", null, null)]
    [InlineData("1234", "34", "234 - - -", 2, null)]
    [InlineData("1234", "234", "234 - - -", 3, null)]
    [InlineData("1234", "", "23 134 12 2", 2, 2)]
    [InlineData("1234", "2", "23 134 12 2", 3, null)]
    [InlineData("1234", "", "23 13 12 -", 3, null)]
    [InlineData("1234", "", "2 1 24 23", 3, null)]
    public void The_best_successor(string serving, string slow, string links, int? best, int? betterConnected)
    {
        Assert.Equal(best, Rank(serving, slow, links).TakeBest(Partition, All)?.Value);
        Assert.Equal(betterConnected, Rank(serving, slow, links).TakeBetterConnected(Partition, All)?.Value);
    }

    [Fact]
    public void Successive_choices_are_spread()
    {
        LeaderRanking ranking = Rank("1234", "", "234 - - -");

        Assert.Equal([3, 4, 2, 3], Enumerable.Range(0, 4).Select(_ => ranking.TakeBest(Partition, All)!.Value.Value));
    }

    private static BrokerId[] Ids(string digits) => [.. digits.Select(digit => new BrokerId(digit - '0'))];

    private static LeaderRanking Rank(string serving, string slow, string links)
    {
        MetadataRecord[] records =
        [
            new ClusterCreated(new(Guid.NewGuid()), FeatureLevel.Newest),
            .. All.Select(id => new BrokerRegistered(id, default, default, default, [], null, 1, FeatureLevel.Newest)),
            new TopicCreated(Partition.Topic, "t", [[.. All], [.. All]], ClusterImage.Empty.ConfigsOf(All[0])),
            new LeadershipReported([new LeadershipReport(Partition.Topic, 1, new Term(1), All[1], [.. All])]),
        ];
        return new LeaderRanking(
            ClusterImage.Empty.Apply(records, 1), All[0], Ids(serving).ToHashSet(), Ids(slow).ToHashSet(),
            All.Zip(links.Split(' ')).Where(each => each.Second != "-")
                .ToDictionary(each => each.First, IReadOnlySet<BrokerId> (each) => Ids(each.Second).ToHashSet()));
    }
}
