using Broker.Metadata.Exchanges;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

[Trait("Tier", "Default")]
public sealed class ChannelConsumerTests : IDisposable
{
    private readonly RoutedWorld _world = new();
    private readonly ChannelClient _owner;
    private readonly ChannelClient _client;

    public ChannelConsumerTests() => (_owner, _client) = (new(_world, 0), new(_world, 1));

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_consumer_follows_its_prefetch_and_gets_requeued_messages_first(bool isDurable)
    {
        _owner.Declare("q", isDurable);
        _client.Send("q", "a b c d e");
        _client.Do(channel => channel.SetPrefetch(2, isShared: false));
        _client.Consume("q");
        _client.Expect("a b");
        _client.Do(channel => channel.Nack(2, multiple: true, requeue: true));
        _client.Expect("a b a* b*");
        _client.Do(channel => channel.SetPrefetch(3, isShared: false));
        _client.Expect("a b a* b* c");
        _client.Do(channel => channel.Ack(4, multiple: false));
        _client.Expect("a b a* b* c d");
        _client.Do(channel => channel.Recover());
        _client.Expect("a b a* b* c d a* c* d*");

        Assert.Equal((1, 1), _client.Count("q"));
        Assert.Throws<ReplyException>(() => _client.Do(channel => channel.Ack(4, multiple: false)));
        _client.Close();
    }

    [Fact]
    public void A_shared_prefetch_covers_all_consumers_that_acknowledge()
    {
        _client.Do(channel => channel.SetPrefetch(3, isShared: true));
        foreach (string queue in new[] { "p", "q", "free" })
        {
            _owner.Declare(queue, isDurable: queue == "p");
            _owner.BindFanout(queue);
        }

        _client.Consume("p");
        _client.Consume("q");
        _client.Send("", "x x", exchange: "amq.fanout");
        _client.Expect("x x x");
        _client.Consume("free", noAck: true);
        _client.Expect("x x x x x");
        _client.Do(channel => channel.Ack(1, multiple: false));
        _client.Expect("x x x x x x");
        _client.Close();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_cancelled_consumer_keeps_its_deliveries_until_its_channel_closes(bool isDurable)
    {
        string queue = _owner.Run(() => _owner.Connection.DeclareQueueAsync(new("", isDurable))).Name;
        _client.Send(queue, "a b c");
        _client.Consume(queue);
        _client.Expect("a b c");
        _client.Wait(channel => channel.CancelAsync(queue));
        _client.Send(queue, "d");
        Assert.Equal((1, 0), _client.Count(queue));

        _client.Do(channel => channel.Ack(2, multiple: false));
        _client.Close();
        Assert.Equal("a* c* d", _owner.Drain(queue));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Get_and_purge_see_earlier_publishes_and_spare_held_messages(bool isDurable)
    {
        _owner.Declare("q", isDurable);
        Assert.Null(_client.Get("q"));
        _client.Send("q", "a b c");
        Assert.Equal(2, _client.Get("q")!.Remaining);
        Assert.Equal((2, 0), _client.Count("q"));
        _client.Send("q", "d");
        Assert.Equal(3, _client.Run(() => _client.Connection.PurgeAsync("q")));
        _client.Do(channel => channel.Nack(1, multiple: false, requeue: true));
        Assert.Equal("a*", _client.Drain("q"));

        _client.Consume("q", isExclusive: true);
        Assert.Equal(ReplyCode.AccessRefused, Assert.Throws<ReplyException>(() => _owner.Consume("q")).Code);
        _client.Close();
        _owner.Close();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_deletion_cancels_a_consumer_without_credit_whose_tags_stay_valid(bool isDurable)
    {
        _owner.Declare("q", isDurable);
        _client.Send("q", "a b");
        _client.Do(channel => channel.SetPrefetch(1, isShared: false));
        _client.Consume("q");
        _client.Expect("a");
        Assert.Throws<ReplyException>(() => _owner.Run(() => _owner.Connection.DeleteQueueAsync("q", true, false)));
        Assert.Throws<ReplyException>(() => _owner.Run(() => _owner.Connection.DeleteQueueAsync("q", false, true)));
        Assert.Equal(1, _owner.Run(() => _owner.Connection.DeleteQueueAsync("q", false, false)));

        _world.Until(() => _client.Events.Count > 0);
        _client.Do(channel => channel.Ack(1, multiple: false));
        _client.Close();
        Assert.Equal(["cancelled q"], _client.Events);
        _world.Until(() => _owner.Host.Flow.Transient.Memory.Used == 0);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_queue_deletes_itself_after_its_last_consumer_on_any_broker(bool isDurable)
    {
        _owner.Run(() => _owner.Connection.DeclareQueueAsync(new("q", isDurable, IsAutoDelete: true)));
        _owner.Consume("q");
        _client.Consume("q");
        _owner.Close();
        Assert.Equal((0, 1), _client.Count("q"));
        _client.Wait(channel => channel.CancelAsync("q"));
        Assert.Equal(ReplyCode.NotFound, Assert.Throws<ReplyException>(() => _client.Count("q")).Code);

        _client.Declare("q", isDurable);
        _client.Send("q", "a");
        Assert.Equal("a", _client.Drain("q"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_queue_deletes_itself_after_the_broker_of_its_last_consumer_is_killed(bool isDurable)
    {
        _owner.Run(() => _owner.Connection.DeclareQueueAsync(new("q", isDurable, IsAutoDelete: true)));
        _client.Consume("q");
        _world.World.Seat(_client.Id).Kill();
        _world.Until(() => _owner.Find("q") is null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_standby_takes_over_from_a_lost_single_active_consumer(bool isDurable)
    {
        _owner.Declare("q", isDurable, ("x-single-active-consumer", true));
        _client.Do(channel => channel.SetPrefetch(2, isShared: false));
        _client.Consume("q");
        _client.Expect("");
        _owner.Consume("q");
        _owner.Send("q", "a b c");
        _client.Expect("a b");
        _owner.Expect("");
        _client.Close(ConsumerEnd.Lost);
        _owner.Expect("a* b* c");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_transaction_applies_its_publishes_and_acknowledgements_only_at_the_commit(bool isDurable)
    {
        _owner.Declare("q", isDurable);
        _client.Send("q", "a");
        _client.Get("q");
        _client.Do(channel => channel.SelectTransactions());
        _client.Send("q", "x");
        _client.Do(channel => channel.Ack(1, multiple: false));
        _client.Do(channel => channel.RollBack());
        _client.Send("q", "b c");
        _client.Do(channel => channel.Ack(1, multiple: false));
        Assert.Equal((0, 0), _client.Count("q"));

        _client.Wait(channel => channel.CommitAsync());
        Assert.Equal((2, 0), _client.Count("q"));
        _client.Send("q", "y");
        _client.Close();
        Assert.Equal("b c", _owner.Drain("q"));
    }

    [Fact]
    public void A_direct_reply_reaches_a_channel_on_another_broker()
    {
        _owner.Declare("rpc", isDurable: false);
        Assert.Throws<ReplyException>(() => _owner.Send("rpc", "a", new() { ReplyTo = TopologyNames.DirectReplyTo }));
        _client.Consume(TopologyNames.DirectReplyTo, noAck: true);
        _client.Send("rpc", "ping", new() { ReplyTo = TopologyNames.DirectReplyTo });
        string address = ChannelClient.PropertiesOf(_client.Get("rpc")!).ReplyTo!;
        _owner.Send(address, "pong");
        _client.Expect("pong");

        _client.Close();
        _owner.Send(address, "late");
        Assert.Equal(ReplyCode.NotFound, Assert.Throws<ReplyException>(() => _owner.Count(address)).Code);
        _owner.Close();
        Assert.Empty(_client.Host.Flow.Transient.All());
    }
}
