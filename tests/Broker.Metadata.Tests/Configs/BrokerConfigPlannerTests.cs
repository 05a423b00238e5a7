using System.Collections.Immutable;
using Broker.Model;
using Xunit;
using static Broker.Metadata.ConfigOperation;

namespace Broker.Metadata.Tests;

public sealed class BrokerConfigPlannerTests
{
    private static readonly BrokerId All = BrokerId.None;
    private static readonly BrokerId Two = new(2);
    private static readonly ClusterImage Three = Cluster.OfSize(3);

    [Fact]
    public void Each_broker_has_its_own_beside_those_of_all()
    {
        ClusterImage image = Three.Then(Change(Three, All, new("a", Set, "1"), new("b", Set, "2")));
        image = image.Then(Change(image, Two, new ConfigChange("a", Set, "3")));
        Assert.Equal([("a", "1"), ("b", "2")], Configs(image, All));
        Assert.Equal([("a", "3")], Configs(image, Two));
        Assert.Empty(Configs(image, new BrokerId(1)));
    }

    [Fact]
    public void What_is_not_named_stays_unless_all_is_replaced()
    {
        ClusterImage image = Three.Then(Change(Three, Two, new("a", Set, "1"), new("b", Set, "2")));
        image = image.Then(Change(image, Two, new("b", Delete, null), new("c", Set, "3")));
        Assert.Equal([("a", "1"), ("c", "3")], Configs(image, Two));
        image = image.Then(Replace(image, Two, new ConfigChange("b", Set, "4")));
        Assert.Equal([("b", "4")], Configs(image, Two));
        image = image.Then(Replace(image, Two));
        Assert.Same(Three.BrokerConfigs, image.BrokerConfigs);
    }

    [Fact]
    public void What_is_so_already_needs_no_record()
    {
        ClusterImage image = Three.Then(Change(Three, Two, new ConfigChange("a", Set, "1")));
        Assert.Empty(Change(image, Two, new("a", Set, "1"), new("b", Delete, null)).Records);
        Assert.Empty(Replace(Three, All).Records);
    }

    [Fact]
    public void The_mark_of_a_broker_that_is_to_leave_changes_with_its_configs_or_not_at_all()
    {
        ImmutableArray<ConfigChange> changes = [new("a", Set, "1")];
        ClusterImage image = Three.Then(BrokerConfigPlanner.Change(
            Three, new BrokerConfigWish(Two, false, changes, true), Cluster.NoReports));
        Assert.True(image.IsDraining(Two));
        Assert.Equal([("a", "1")], Configs(image, Two));
        Assert.True(image.Then(Change(image, Two, new ConfigChange("a", Set, "2"))).IsDraining(Two));

        ClusterImage alone = Cluster.OfSize(2).Then(new BrokerDraining(new BrokerId(1), true));
        Plan refused = BrokerConfigPlanner.Change(
            alone, new BrokerConfigWish(Two, false, changes, true), Cluster.NoReports);
        Assert.Equal(RefusalReason.NoRoom, refused.Refusal?.Reason);
        Assert.Empty(refused.Records);
    }

    [Fact]
    public void They_outlive_the_brokers_process_and_data()
    {
        ClusterImage image = Three.Then(Change(Three, Two, new ConfigChange("a", Set, "1")));
        image = image.Then(Cluster.Broker(2, incarnation: 7, process: 8));
        Assert.Equal([("a", "1")], Configs(image, Two));
    }

    [Fact]
    public void Nobody_has_configs_who_is_not_registered()
    {
        Refusal? refusal = Change(Three, new BrokerId(9), new ConfigChange("a", Set, "1")).Refusal;
        Assert.Equal(RefusalReason.InvalidRequest, refusal?.Reason);
        Assert.Contains("9 is not registered; the brokers are 1, 2, 3", refusal!.Message, StringComparison.Ordinal);
        Assert.Throws<MetadataRecordException>(() => Three.Then(
            new BrokerConfigsChanged(new BrokerId(9), ImmutableSortedDictionary<string, string>.Empty)));
    }

    private static Plan Change(ClusterImage image, BrokerId broker, params ImmutableArray<ConfigChange> changes) =>
        BrokerConfigPlanner.Change(image, new BrokerConfigWish(broker, false, changes, null), Cluster.NoReports);

    private static Plan Replace(ClusterImage image, BrokerId broker, params ImmutableArray<ConfigChange> changes) =>
        BrokerConfigPlanner.Change(image, new BrokerConfigWish(broker, true, changes, null), Cluster.NoReports);

    private static IEnumerable<(string, string)> Configs(ClusterImage image, BrokerId broker) =>
        image.ConfigsOf(broker).Select(config => (config.Key, config.Value));
}
