using Broker.Model;
using Broker.Protocol.Admin.Health;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class ScaleTests
{
    [Fact]
    public void Many_brokers_replace_a_leader_in_one_election_and_health_lists_its_partitions()
    {
        int brokers = Tier.IsFull ? 50 : 7;
        using var world = new RoutedWorld(brokers: brokers);
        var topic = world.Create("wide", partitions: 4 * brokers, isQueue: false);
        world.World.RunFor(TimeSpan.FromSeconds(1));
        var before = world.World.Metadata.Image.FindTopic(topic.Id)!.Partitions;
        var lost = new BrokerId(brokers);

        world.World.Seat(lost).Kill();
        world.World.RunFor(TimeSpan.FromSeconds(1));

        Assert.Equal(
            before.Select(each => each.Leader == lost ? each.Term.Next() : each.Term),
            world.World.Metadata.Image.FindTopic(topic.Id)!.Partitions.Select(each => each.Term));
        HealthResponse health = world.Finish(world.Start(new BrokerId(1), HealthOperations.Check, new HealthRequest()));
        Assert.Equal([lost], health.Down);
        Assert.Equal(before.Count(each => each.Replicas.Contains(lost)), health.Partitions.Count);
        Assert.All(health.Partitions, finding => Assert.Equal("underReplicated", finding.State));
    }
}
