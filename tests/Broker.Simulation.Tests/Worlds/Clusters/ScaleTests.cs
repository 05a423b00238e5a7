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
        var first = world.World.Seats[0];
        string listener = first.Cluster!.Image.Brokers[lost].Details.Listeners[0].Name;
        var caller = RoutedWorld.Caller with { Listener = listener };
        HealthResponse health = world.Run(
            first.Id, () => first.Node!.Services!.Admin.RunAsync(caller, HealthOperations.Check, new HealthRequest()));
        Assert.Equal([lost], health.Down);
        Assert.Equal(before.Count(each => each.Replicas.Contains(lost)), health.Partitions.Count);
        Assert.All(health.Partitions, finding => Assert.Equal("underReplicated", finding.State));
    }

    [Fact]
    public void A_new_topic_does_not_wait_for_the_deletion_of_a_large_one()
    {
        using var world = new RoutedWorld();
        var large = world.Create("large", partitions: 200, isQueue: false);
        var seat = world.World.Seats[0];
        List<string> changed = [];
        seat.Pace.Changes = changed.Add;

        _ = world.Start(
            seat.Id, () => seat.Node!.Services!.TopicService.DeleteAsync(RoutedWorld.Caller, [new(null, large.Id)]));
        world.Until(() => seat.Cluster!.Image.FindTopic(large.Id) is null);
        var small = world.Create("small", isQueue: false);
        world.Until(() => !seat.Disk.DirectoryExists($"/data/topics/{large.Id}"));

        Assert.InRange(changed.FindIndex(Of(small.Id)), 0, changed.FindLastIndex(Of(large.Id)));

        static Predicate<string> Of(TopicId topic) => path => path.Contains($"{topic}", StringComparison.Ordinal);
    }
}
