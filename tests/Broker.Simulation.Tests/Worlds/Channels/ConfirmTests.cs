using Broker.Metadata;
using Broker.Model;
using Broker.Server.Exchanges.Services;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

/// <summary>A confirm or a commit reports success only for what every target has stored.</summary>
[Trait("Tier", "Default")]
public sealed class ConfirmTests : IDisposable
{
    private readonly RoutedWorld _world = new();

    public void Dispose() => _world.Dispose();

    [Fact]
    public void A_message_is_confirmed_only_when_its_last_target_has_it()
    {
        ChannelClient client = ConnectBesidePausedQueue();

        client.Send("", "a", exchange: "amq.fanout");
        client.Expect("a");
        Assert.Empty(client.Confirmed);

        _world.Until(() => client.Confirmed.Count == 1);
        Assert.True(client.Confirmed[1]);
    }

    [Fact]
    public void Later_confirms_do_not_cover_a_message_that_is_still_in_flight()
    {
        ChannelClient client = ConnectBesidePausedQueue();

        client.Send("paused", "a");
        client.Send("local", "b c");
        client.Expect("b c");
        Assert.Equal([2UL, 3UL], client.Confirmed.Keys);

        _world.Until(() => client.Confirmed.Count == 3);
        Assert.True(client.Confirmed[1]);
    }

    [Fact]
    public void A_refused_message_frees_its_memory()
    {
        ChannelClient client = new(_world, 0);
        client.Declare("q", isDurable: true, ("x-max-length", 1), ("x-overflow", "reject-publish"));
        client.Do(channel => channel.SelectConfirms());

        client.Send("q", "a b");
        _world.Until(() => client.Confirmed.Count == 2);

        Assert.Equal([true, false], client.Confirmed.Values);
        Assert.Equal(0, client.Host.Flow.Unwritten.Used);
    }

    [Fact]
    public void Without_confirms_no_message_overtakes_one_that_waits_for_a_retry()
    {
        _world.Create("q", configs: [new(QueueConfigs.MaxBacklogRecords, "2")]);
        ChannelClient sender = new(_world, 0), worker = new(_world, 1);
        sender.Send("q", "a b c");

        // By now the retries of "c" are a second apart, and those of a new batch would be far more frequent.
        _world.World.RunFor(TimeSpan.FromSeconds(3));
        sender.Send("q", "d");
        worker.Consume("q", noAck: true);

        worker.Expect("a b c d");
    }

    [Fact]
    public void A_commit_fails_and_stores_nothing_if_a_queue_refuses_one_message()
    {
        _world.Create("q");
        _world.Create("small", configs: [new("max.message.bytes", "1024")]);
        ChannelClient client = new(_world, 0);
        client.Do(channel => channel.SelectTransactions());
        client.Send("q", "a");
        client.Send("small", new string('x', 2000));

        var error = Assert.Throws<ReplyException>(() => client.Wait(channel => channel.CommitAsync()));

        Assert.Contains("rolled back", error.Message);
        Assert.Equal("", new ChannelClient(_world, 1).Drain("q"));
    }

    /// <summary>The client consumes from "local". The only replica of "paused" does not run for a second.</summary>
    private ChannelClient ConnectBesidePausedQueue()
    {
        BrokerId paused = _world.LeaderOf(_world.Create("paused", replicas: 1));
        ChannelClient client = new(_world, _world.World.Seats.First(seat => seat.Id != paused).Id);
        client.Declare("local", isDurable: false);
        client.BindFanout("local");
        client.BindFanout("paused");
        client.Consume("local", noAck: true);
        client.Do(channel => channel.SelectConfirms());
        _world.World.Seat(paused).Life.PausedUntil = _world.World.Queue.Now + TimeSpan.FromSeconds(1).Ticks;
        return client;
    }
}
