using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

[Trait("Tier", "Default")]
public sealed class DelayedExchangeTests
{
    private const string Delays = "amq.delayed.later";

    [Fact]
    public void A_message_is_routed_when_it_is_due_by_the_bindings_of_that_time()
    {
        using var world = new RoutedWorld();
        ChannelClient client = Open(world, binds: false);
        client.Send("k", "slow", Delayed(4000) with { Expiration = "2000" }, "later");
        client.Send("k", "quick", Delayed(2000), "later");
        Bind(world, client);
        client.Send("k", "now", Delayed(-5), "later");
        client.Consume("q");

        client.Expect("now");
        client.Expect("now quick");
        client.Expect("now quick slow");
        BasicProperties last = ChannelClient.PropertiesOf(client.Received[2]);
        Assert.Equal(("x-delay=-4000", "2000"), ($"{last.Headers}", last.Expiration));
        Assert.Equal(("later", "k"), (client.Received[2].Message.Exchange, client.Received[2].Message.RoutingKey));
        Assert.Empty(client.Events);
    }

    [Fact]
    public void Only_a_mandatory_message_waits_for_a_route_when_it_is_due()
    {
        using var world = new RoutedWorld();
        ChannelClient client = Open(world, binds: false);
        client.Send("k", "kept", Delayed(100), "later");
        client.Wait(async channel =>
            await channel.PublishAsync(ChannelClient.Message("later", "k", "dropped", Delayed(100)), mandatory: false));
        world.World.RunFor(TimeSpan.FromSeconds(10));
        Assert.True(client.Warns("dead_letters_blocked"));

        Bind(world, client);
        client.Consume("q");

        client.Expect("kept");
        Assert.Equal("x-delay=-100", $"{ChannelClient.PropertiesOf(client.Received[0]).Headers}");
    }

    [Fact]
    public void A_purge_removes_a_mandatory_message_that_has_no_route()
    {
        using var world = new RoutedWorld();
        ChannelClient client = Open(world, binds: false);
        client.Send("k", "purged", Delayed(100), "later");
        world.Until(() => client.Warns("dead_letters_blocked"));

        Assert.Equal(1, world.Finish(world.Start(client.Id, QueueOperations.Purge, new("later.delayed"))).Purged);

        world.Until(() => !client.Warns("dead_letters_blocked"));
        Bind(world, client);
        client.Send("k", "next", Delayed(2000), "later");
        client.Consume("q");
        client.Expect("next");
    }

    [Fact]
    public void A_long_delay_does_not_retain_the_later_records()
    {
        using var world = new RoutedWorld(brokers: 1);
        ChannelClient client = Open(world);
        client.Send("k", "a", Delayed(DelayedMessage.MaxStayMs + 90_000), "later");
        client.Consume("q");
        world.World.RunFor(TimeSpan.FromMilliseconds(DelayedMessage.MaxStayMs + 89_000));

        Assert.Empty(client.Received);
        Assert.Equal(1, world.World.Seats[0].Node!.Replicas!.Queues.Replicas.Led()
            .Single(each => each.Topic == "later.delayed").Start);
        world.World.RunFor(TimeSpan.FromSeconds(2));
        Assert.Equal("x-delay=-3690000", $"{ChannelClient.PropertiesOf(Assert.Single(client.Received)).Headers}");
    }

    [Fact]
    public void Through_faults_every_confirmed_message_arrives_and_none_early() => Searches.Run(3, seed =>
    {
        using var world = new RoutedWorld(seed);
        ChannelClient client = Open(world), reader = new(world, 0);
        client.Do(channel => channel.SelectConfirms());
        reader.Consume("q");
        (List<DateTimeOffset> due, bool sends, Random random) = ([], true, new(seed));
        Task<bool> sending = client.Start(async () =>
        {
            for (int seen = 0; sends; await world.DelayAsync(client.Id, 40))
            {
                // The brokers' clocks differ by less than a second.
                for (; seen < reader.Received.Count; seen++)
                    Assert.True(client.Host.Time.GetUtcNow() > due[NumberOf(seen)].AddSeconds(-1));
                int delay = random.Next(1, 6000);
                due.Add(client.Host.Time.GetUtcNow().AddMilliseconds(delay));
                await client.Channel.PublishAsync(
                    ChannelClient.Message("later", "k", $"{due.Count - 1}", Delayed(delay)), mandatory: true);
            }

            return true;
        });

        world.InjectFaults(client.Id, [world.World.Seats[1].Id, world.World.Seats[2].Id], random);
        sends = false;
        world.Finish(sending);
        world.World.RunFor(TimeSpan.FromSeconds(45));

        Assert.Equal(due.Count, client.Confirmed.Count(each => each.Value));
        Assert.Empty(Enumerable.Range(0, due.Count).Except(reader.Received.Select((_, at) => NumberOf(at))));

        int NumberOf(int delivery) => int.Parse(reader.Received[delivery].Message.Body.Span, provider: null);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_queue_ends_with_its_exchange(bool isAutoDelete)
    {
        using var world = new RoutedWorld();
        ChannelClient client = Open(world, isAutoDelete: isAutoDelete);
        TopologySession topology = client.Connection.Topology;
        client.Send("k", "a", Delayed(600_000), "later");
        Assert.Equal(1, client.Count(Delays).Messages);

        world.Run(client.Id, () => isAutoDelete
            ? topology.UnbindAsync("later", BindingKind.Queue, "q", "k", default)
            : topology.DeleteExchangeAsync("later", ifUnused: false));
        world.World.RunFor(TimeSpan.FromSeconds(isAutoDelete ? 65 : 0));

        Assert.Null(client.Find(Delays));
    }

    [Fact]
    public void An_unroutable_message_does_not_block_a_protected_exchange()
    {
        using var world = new RoutedWorld();
        ChannelClient client = Open(world);
        world.Finish(world.Start(client.Id, ProtectionOperations.Add, new(new("later", IsPrefix: true))));
        client.Send("nowhere", "a", Delayed(10), "later");
        client.Send("k", "b", Delayed(3000), "later");
        client.Consume("q");

        client.Expect("b");
    }

    [Fact]
    public void Without_its_queue_the_exchange_refuses_delayed_messages_until_it_is_declared_again()
    {
        using var world = new RoutedWorld();
        ChannelClient client = Open(world);
        world.Finish(world.Start(client.Id, ExchangeOperations.DeleteQueue, new(Delays, "/", Force: true)));

        var refusal = Assert.Throws<ReplyException>(() => client.Send("k", "a", Delayed(10), "later"));
        ChannelClient next = Open(world);
        next.Send("k", "b", Delayed(10), "later");
        next.Consume("q");

        Assert.Contains("declare the exchange again", refusal.Message);
        next.Expect("b");
    }

    private static BasicProperties Delayed(long ms) =>
        new() { Headers = FieldTable.Of(("x-delay", FieldValue.Of(ms))) };

    private static void Bind(RoutedWorld world, ChannelClient client) =>
        world.Run(client.Id, () => client.Connection.Topology.BindAsync("later", BindingKind.Queue, "q", "k", default));

    private static ChannelClient Open(RoutedWorld world, bool binds = true, bool isAutoDelete = false)
    {
        ChannelClient client = new(world, 0);
        client.Declare("q", isDurable: true);
        world.Run(client.Id, () => client.Connection.Topology.DeclareExchangeAsync(
            "later", ExchangeDeclaration.Delayed, isDurable: true, isAutoDelete, isInternal: false,
            FieldTable.Of(("x-delayed-type", FieldValue.Of("direct")))));
        if (binds)
            Bind(world, client);
        return client;
    }
}
