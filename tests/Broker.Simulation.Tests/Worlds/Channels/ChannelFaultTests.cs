using System.Text;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Server.Routing;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

[Trait("Tier", "Default")]
public sealed class ChannelFaultTests
{
    [Fact]
    public void Through_faults_every_target_gets_every_message_in_order() => Searches.Run(4, seed =>
    {
        using var world = new RoutedWorld(seed);
        Destination log = world.Create("log", isQueue: false);
        ChannelClient client = new(world, 0), delayed = new(world, 0);
        client.Declare("q", isDurable: true);
        client.Declare("dead", isDurable: true);
        client.Declare(
            "wait", true, ("x-message-ttl", 90),
            ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", "dead"));
        client.BindFanout("q");
        client.BindFanout("wait");
        client.BindFanout("log", BindingKind.Topic);
        if (seed % 2 == 0)
            client.Do(channel => channel.SelectConfirms());
        delayed.Consume("dead");
        (List<string> sent, bool sends) = ([], true);
        Task<bool> sending = client.Start(async () =>
        {
            for (; sends; await world.DelayAsync(client.Id, 40))
            {
                sent.Add($"{sent.Count}");
                await client.Channel.PublishAsync(ChannelClient.Message("amq.fanout", "k", sent[^1]), mandatory: true);
            }

            return true;
        });

        world.InjectFaults(client.Id, [world.World.Seats[1].Id, world.World.Seats[2].Id], new Random(seed));
        sends = false;
        world.Finish(sending);
        client.Consume("q", noAck: true);
        client.Expect(string.Join(' ', sent));
        client.Close();
        world.World.RunFor(TimeSpan.FromSeconds(10));

        List<IncomingRecord> records = world.ReadAll(client.Id, log);
        Assert.Equal(sent, records.Select(RoutedWorld.ValueOf));
        Assert.Equal("k", Encoding.UTF8.GetString(records[0].Key!.Value.Span));
        Assert.Equal(seed % 2 == 0 ? sent.Count : 0, client.Confirmed.Count(each => each.Value));
        Assert.Empty(sent.Except(delayed.Received.Select(each => ChannelClient.Show(each).TrimEnd('*'))));
    });

    [Fact]
    public void The_acknowledgement_of_a_lost_lock_is_no_error()
    {
        using var world = new RoutedWorld();
        Destination queue = world.Create("q");
        ChannelClient client = new(world, world.FollowersOf(queue).Item1);
        client.Send("q", "a");
        client.Do(channel => channel.SetPrefetch(1, isShared: false));
        client.Consume("q");
        client.Expect("a");
        world.EndLeader(queue, isPlanned: false);
        world.World.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal((1, 1), client.Count("q"));

        client.Do(channel => channel.Ack(1, multiple: false));
        client.Expect("a a*");
        client.Close();
        Assert.Empty(client.Events);
    }

    [Fact]
    public void An_isolated_leader_confirms_nothing()
    {
        using var world = new RoutedWorld();
        ChannelClient client = new(world, world.LeaderOf(world.Create("q")));
        client.Do(channel => channel.SelectConfirms());
        client.Send("nowhere", "x");
        client.Send("q", "a");
        Assert.Equal((1, 0), client.Count("q"));
        Isolate(world, client.Id);
        client.Send("q", "b");
        world.Until(() => client.Confirmed.Count == 3);
        Assert.Equal([true, true, false], client.Confirmed.Values);
        Assert.Equal(["returned after 0 confirms"], client.Events);
    }

    [Fact]
    public void A_full_queue_blocks_a_publisher_without_confirms_and_loses_nothing()
    {
        using var world = new RoutedWorld();
        world.Create("q", configs: [new(QueueConfigs.MaxBacklogRecords, "2")]);
        ChannelClient sender = new(world, 0), worker = new(world, 1);
        sender.Send("q", "a b c d e f g");
        world.Until(() => sender.Connection.Window.BlockedReason is not null);
        sender.Send("q", "h");
        Assert.Equal((2, 0), sender.Count("q"));
        Assert.True(sender.Warns("publishers_blocked"));

        worker.Consume("q", noAck: true);
        sender.Close();
        worker.Expect("a b c d e f g h");
        Assert.Null(sender.Connection.Window.BlockedReason);
        Assert.False(sender.Warns("publishers_blocked"));
    }

    [Fact]
    public void A_message_that_can_never_be_written_fails_the_channel()
    {
        using var world = new RoutedWorld();
        world.Create("q", configs: [new("max.message.bytes", "1024")]);
        ChannelClient client = new(world, 0);
        client.Send("q", $"a {new string('x', 2000)}");
        Assert.Equal("a", client.Drain("q"));
        Assert.Equal(["failed PreconditionFailed"], client.Events);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_loss_of_a_transient_queues_owner_cancels_its_consumers(bool isKilled)
    {
        using var world = new RoutedWorld();
        ChannelClient owner = new(world, 0), client = new(world, 1);
        owner.Declare("q", isDurable: false);
        client.Do(channel => channel.SelectConfirms());
        client.Consume("q");
        client.Send("q", "a");
        client.Expect("a");
        if (isKilled)
            world.World.Seat(owner.Id).Kill();
        else
            Isolate(world, owner.Id);
        client.Send("q", "b");
        world.Until(() => client.Events.Contains("cancelled q"));

        client.Do(channel => channel.Ack(1, multiple: false));
        client.Declare("q", isDurable: false);
        client.Consume("q");
        client.Send("q", "c");
        client.Expect("a c");
        client.Close();
        bool isReturned = client.Events.Contains("returned after 1 confirms");
        Assert.Equal([true, isReturned, true], client.Confirmed.Values);
    }

    [Fact]
    public void A_transient_queue_and_its_consumer_outlast_a_reset_lane()
    {
        using var world = new RoutedWorld();
        ChannelClient owner = new(world, 0), client = new(world, 1);
        owner.Declare("q", isDurable: false);
        client.Do(channel => channel.SetPrefetch(1, isShared: false));
        client.Consume("q");
        client.Send("q", "a b");
        client.Expect("a");
        world.World.Network.Reset(client.Id);
        world.World.RunFor(TimeSpan.FromSeconds(15));
        Assert.Equal((2, 1), owner.Count("q"));
    }

    private static void Isolate(RoutedWorld world, BrokerId broker)
    {
        foreach (BrokerId other in world.World.Seats.Select(seat => seat.Id).Where(id => id != broker))
        {
            world.World.Network.Cut(broker, other);
            world.World.Network.Cut(other, broker);
        }
    }
}
