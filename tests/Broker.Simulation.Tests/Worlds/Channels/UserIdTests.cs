using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Routing;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

[Trait("Tier", "Default")]
public sealed class UserIdTests
{
    private static readonly BasicProperties OfAlice = new() { UserId = "alice" };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_validated_user_id_reaches_other_brokers_and_survives_dead_lettering(bool isDurable)
    {
        using var world = new RoutedWorld();
        ChannelClient sender = new(world, 0), receiver = new(world, 1);
        sender.Connection.UserName = "alice";
        sender.Declare("dead", isDurable);
        sender.Declare("q", isDurable, ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", "dead"));
        receiver.Consume("dead");

        sender.Send("dead", "direct", OfAlice);
        sender.Send("q", "expired", OfAlice with { Expiration = "1000" });

        receiver.Expect("direct expired");
        Assert.All(receiver.Received, each => Assert.Equal("alice", ChannelClient.PropertiesOf(each).UserId));
    }

    [Fact]
    public void Another_protocol_cannot_set_a_user_id_or_change_a_message_that_has_one()
    {
        using var world = new RoutedWorld();
        Destination queue = world.Create("q");
        ChannelClient client = new(world, 0);
        client.Connection.UserName = "alice";
        client.Send("q", "first", OfAlice);
        Assert.Equal("first", client.Drain("q"));
        ClusterImage snapshot = ImageCodec.Decode(new(ImageCodec.Encode(client.Host.Cluster.Image)));
        OutgoingRecord signed = Write(snapshot.Topology.MessageKey);
        byte[] renamed = [.. signed.Headers![^1].Value!];
        "admin"u8.CopyTo(renamed.AsSpan(renamed.AsSpan().IndexOf("alice"u8)));
        OutgoingRecord[] records =
        [
            signed,
            Write(null),
            Write(new("00")),
            signed with { Value = "other"u8.ToArray() },
            signed with { Headers = [new(BasicRecord.Envelope, renamed)] },
            signed with { Headers = [.. signed.Headers, new("amqp.reply-to", [(byte)'x'])] },
        ];

        world.Run(client.Id, () => world.Open(client.Id).ProduceAsync(queue, records));

        GetResult[] received = Array.ConvertAll(records, _ => client.Get("q")!);
        Assert.Equal("alice,,,,,", string.Join(',', received.Select(each => ChannelClient.PropertiesOf(each).UserId)));

        static OutgoingRecord Write(MessageKeyCreated? key) =>
            BasicRecord.Write(ChannelClient.Message("", "q", "body", OfAlice), OfAlice, key);
    }
}
