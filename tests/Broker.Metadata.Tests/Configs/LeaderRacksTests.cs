using System.Collections.Immutable;
using Broker.Model;
using Xunit;

namespace Broker.Metadata.Tests;

public sealed class LeaderRacksTests
{
    private static readonly ClusterImage Six = Cluster.Of("a", "b", "c", "a", "b", "c");

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(-1)]
    public void New_partitions_are_led_evenly_by_the_first_rack(int factor)
    {
        ClusterImage image = Six.Then(Cluster.Create(Six, Spec(" b , a ") with { ReplicationFactor = factor }));
        image = image.Then(Cluster.Grow(image, "t", 12));
        Assert.Equal(
            [(2, 6), (5, 6)],
            image.Topics["t"].Partitions.CountBy(each => each.Replicas[0].Value)
                .Select(each => (each.Key, each.Value)).Order());
        Assert.All(
            image.Topics["t"].Partitions,
            each => Assert.Equal(factor != 1, each.Replicas.Any(replica => image.Brokers[replica].Rack == "a")));
    }

    [Theory]
    [InlineData(null, "c")]
    [InlineData("", "")]
    [InlineData("a,b", "a,b")]
    public void A_topic_overrides_the_default_of_the_cluster(string? own, string effective)
    {
        ClusterImage image = Six.Then(SetDefault(Six, "c"));
        image = image.Then(Cluster.Create(image, own is null ? Cluster.Wish("t") : Spec(own)));
        Assert.Equal(effective, string.Join(',', LeaderRacks.Of(image, Cluster.Topic(1)).Names));
    }

    [Theory]
    [InlineData("a,,b")]
    [InlineData("a,a")]
    public void A_malformed_list_is_refused(string racks) =>
        Assert.Equal(RefusalReason.InvalidConfig, Cluster.Create(Six, Spec(racks)).Refusal?.Reason);

    [Fact]
    public void A_misspelled_default_is_refused_with_the_valid_names() => Assert.Equal(
        "leader.racks: no broker is in rack 'B'. Choose from a, b, c.", SetDefault(Six, "a,B").Refusal?.Message);

    [Fact]
    public void The_second_rack_gets_the_leadership_that_the_first_rejects() =>
        Assert.Equal([1, 2, 1], Offers(Six, leader: 3));

    [Fact]
    public void The_second_rack_leads_while_the_first_is_down_or_in_maintenance()
    {
        MetadataRecord[] outages =
        [
            new BrokerFenced(new BrokerId(1), Cluster.Broker(1).Process),
            new BrokerConfigsChanged(new BrokerId(1), Config(ClusterImage.MaintenanceConfig, "true")),
        ];
        foreach (MetadataRecord outage in outages)
        {
            Assert.Equal([2, 2, 2], Offers(Six.Then(outage), leader: 3));
            Assert.Empty(Offers(Six.Then(outage), leader: 2));
        }

        Assert.Empty(Offers(Six, leader: 1));
    }

    /// <summary>The brokers to which a leader offers a partition on 3, 2 and 1, in three attempts.</summary>
    private static int[] Offers(ClusterImage image, int leader)
    {
        image = image.Then(
            new TopicCreated(Cluster.Topic(1), "t", [Cluster.Ids(3, 2, 1)], Config(LeaderRacks.Config, "a,b")));
        var planner = new PreferredLeaders(new BrokerId(leader), TimeSpan.FromSeconds(1));
        LeadershipReport[] led = [Cluster.Report(1, 0, 5, leader, 1, 2, 3)];
        return [.. Enumerable.Range(0, 4).SelectMany(now => planner.Decide(image, led, TimeSpan.FromSeconds(now), 9))
            .Select(transfer => transfer.To.Value)];
    }

    private static ImmutableSortedDictionary<string, string> Config(string key, string value) =>
        ImmutableSortedDictionary<string, string>.Empty.Add(key, value);

    private static TopicWish Spec(string racks) =>
        Cluster.Wish("t", 7) with { Configs = [new(LeaderRacks.Config, racks)] };

    private static Plan SetDefault(ClusterImage image, string racks) => BrokerConfigPlanner.Change(
        image,
        new BrokerConfigWish(BrokerId.None, false, [new(LeaderRacks.Config, ConfigOperation.Set, racks)], null),
        Cluster.NoReports);
}
