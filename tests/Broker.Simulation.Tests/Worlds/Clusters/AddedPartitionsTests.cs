using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Node;
using Broker.Server.Routing;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class AddedPartitionsTests
{
    private const string Durable = "amqp.offline";

    [Fact]
    public void An_offline_subscription_gets_dead_letters_from_a_partition_that_it_never_fetched()
    {
        using var world = new RoutedWorld();
        BrokerId entry = new(1);
        NodeServices services = world.World.Seat(entry).Node!.Services!;
        Destination topic = world.Create("news", isQueue: false, configs: [new("retention.ms", "30000")]);
        foreach (string group in (string[])[Durable, "plain"])
            Assert.Null(world.Run(entry, () => world.Open(entry).SubscribeAsync(topic, group)));
        world.Run(entry, () => services.TopicService.CreatePartitionsAsync(Caller, [new("news", 2, [])], false));
        world.World.RunFor(TimeSpan.FromSeconds(2));
        topic = Resolve("news");
        OutgoingRecord record = Records("unread")[0] with { Partition = 1 };
        Assert.Null(world.Run(entry, () => world.Open(entry).ProduceAsync(topic, [record]))[0].Error);

        world.World.RunFor(TimeSpan.FromSeconds(90));

        Assert.Empty(world.ReadAll(entry, topic));
        Assert.Equal(1, StartOf(Durable));
        Destination letters = Resolve(DeadLetterTopics.OfSubscription(Durable));
        Assert.Equal(["unread"], world.ReadAll(entry, letters).Select(ValueOf));
        Assert.Null(world.Run(entry, () => world.Open(entry).UnsubscribeAsync(Durable)));
        world.World.RunFor(TimeSpan.FromSeconds(20));
        Assert.Equal((-1, -1), (StartOf(Durable), StartOf("plain")));

        Destination Resolve(string name) =>
            world.Run(entry, async () => await world.Open(entry).ResolveAsync(name, AclOperation.Read)).Value!;

        long StartOf(string group) => world.Run(
            entry, () => services.ShareStates!.DescribeAsync(group, [new(topic.Id, 1)], Caller.Timeout, default))
            .Single().StartOffset;
    }
}
