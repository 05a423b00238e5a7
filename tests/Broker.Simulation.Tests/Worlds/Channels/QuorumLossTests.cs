using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Coordination;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Routing;
using Broker.Simulation.Tests.Worlds.Clusters;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

/// <summary>Voters 1 and 2 of five brokers are down. A subscriber has transient queues on broker 4.</summary>
[Trait("Tier", "Default")]
public sealed class QuorumLossTests : IDisposable
{
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(30);

    private readonly RoutedWorld _world = new(brokers: 5);
    private readonly ChannelClient _subscriber;
    private readonly ChannelClient _client;

    public QuorumLossTests()
    {
        // Resets alone prove no exit, and brokers then refuse to route.
        _world.World.Network.ResetChance = 0;
        (_subscriber, _client) = (new(_world, 3), new(_world, 4));
        _subscriber.Run(() => _subscriber.Connection.DeclareQueueAsync(new("own", false, IsExclusive: true)));
        _subscriber.Declare("shared", isDurable: false);
        _client.Declare("live", isDurable: false);
        foreach (string queue in (string[])["own", "shared", "live"])
            _subscriber.BindFanout(queue);
        _client.Do(channel => channel.SelectConfirms());
    }

    private BrokerSeat Owner => _world.World.Seat(_subscriber.Id);

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData("killed")]
    [InlineData("stopped")]
    [InlineData("restarted")]
    public void Routing_ignores_the_queues_of_an_exited_broker(string end)
    {
        _world.Create("lets-a-broker-start", replicas: 5);
        Declare("first", ExchangeDeclaration.Fanout, ("alternate-exchange", FieldValue.Of("amq.fanout")));
        Declare("hash", ExchangeDeclaration.ConsistentHash);
        Bind("first", "own");
        Bind("hash", "own", "1000");
        Bind("hash", "live", "1");
        _client.Declare("wait", false, ("x-dead-letter-exchange", "first"));
        ChannelClient consumer = new(_world, 2), transactional = new(_world, 2);
        consumer.Consume("shared");
        LoseQuorum();
        End(end);

        _client.Send("own", "returned");
        _client.Send("", "fanout", exchange: "amq.fanout");
        _client.Send("", "alternate", exchange: "first");
        _client.Send("k", "hashed", exchange: "hash");
        _client.Send("wait", "dead");
        _world.Until(() => _client.Confirmed.Count == 5);
        Assert.DoesNotContain(false, _client.Confirmed.Values);
        Assert.Equal(["returned after 0 confirms"], _client.Events);

        transactional.Do(channel => channel.SelectTransactions());
        transactional.Send("", "committed", exchange: "amq.fanout");
        transactional.Wait(channel => channel.CommitAsync());
        Assert.NotNull(_client.Get("wait"));
        _client.Do(channel => channel.Nack(1, multiple: false, requeue: false));
        _client.Consume("live");
        _client.Expect("fanout alternate hashed committed dead");
        Assert.Equal(["cancelled shared"], consumer.Events);
        Assert.Equal(ReplyCode.NotFound, Assert.Throws<ReplyException>(() => _client.Count("shared")).Code);
        Assert.NotNull(_client.Find("own"));
    }

    [Fact]
    public void A_subscribers_broker_can_be_one_of_the_lost_voters()
    {
        ChannelClient onVoter = new(_world, 1);
        onVoter.Run(() => onVoter.Connection.DeclareQueueAsync(new("lost", false, IsExclusive: true)));
        onVoter.BindFanout("lost");
        foreach (BrokerSeat voter in _world.World.Seats.Take(2))
        {
            voter.Kill();
            _world.World.RunFor(TimeSpan.FromSeconds(5));
        }

        _client.Send("", "event", exchange: "amq.fanout");
        _world.Until(() => _client.Confirmed.Count == 1);
        Assert.Equal([true], _client.Confirmed.Values);
        Assert.Equal("event", _client.Drain("live"));
    }

    [Fact]
    public void A_message_in_flight_to_the_broker_is_confirmed()
    {
        LoseQuorum();
        _client.Send("", "a", exchange: "amq.fanout");
        _world.Until(() => _client.Confirmed.Count == 1);
        _client.Send("", "b", exchange: "amq.fanout");
        Assert.Single(_client.Confirmed);
        Owner.Kill();

        _world.Until(() => _client.Confirmed.Count == 2);
        Assert.Equal([true, true], _client.Confirmed.Values);
    }

    [Fact]
    public void A_restarted_broker_has_lost_its_queues_but_takes_direct_replies()
    {
        _world.Create("lets-a-broker-start", replicas: 5);
        LoseQuorum();
        End("restarted");
        ChannelClient requester = new(_world, Owner.Id);
        requester.Send("own", "returned");
        Assert.Equal(["returned after 0 confirms"], requester.Events);

        _client.Consume("live");
        requester.Consume(TopologyNames.DirectReplyTo, noAck: true);
        requester.Send("live", "request", new() { ReplyTo = TopologyNames.DirectReplyTo });
        _client.Expect("request");
        _client.Send(ChannelClient.PropertiesOf(_client.Received[0]).ReplyTo!, "reply");
        requester.Expect("reply");
    }

    [Fact]
    public void No_message_is_confirmed_without_a_silent_subscribers_copy()
    {
        LoseQuorum();
        _client.Send("", "a", exchange: "amq.fanout");
        _world.Until(() => _client.Confirmed.Count == 1);
        foreach (BrokerId other in _world.World.Seats.Select(seat => seat.Id).Where(id => id != Owner.Id))
        {
            _world.World.Network.Cut(Owner.Id, other);
            _world.World.Network.Cut(other, Owner.Id);
        }

        _client.Send("", "b", exchange: "amq.fanout");
        _world.Until(() => _client.Confirmed.Count == 2);
        _world.World.Network.MendAll();
        _world.World.RunFor(Outage);
        _client.Send("", "c", exchange: "amq.fanout");
        _world.Until(() => _client.Confirmed.Count == 3);

        Assert.Equal([true, false, true], _client.Confirmed.Values);
        Assert.Matches("^a (b )*c$", _subscriber.Drain("own"));
    }

    [Fact]
    public void A_queue_that_was_never_read_delivers()
    {
        (Destination queue, string group) = CreateUnread(isQueue: true);
        Assert.Equal(["job"], RoutedWorld.Values(Receive(queue, group)));
    }

    [Fact]
    public void A_share_group_that_cannot_start_names_the_quorum()
    {
        (Destination topic, string group) = CreateUnread(isQueue: false);
        RouteError? error = Receive(topic, group).Error;
        Assert.Equal(ErrorCode.LeaderNotAvailable, error?.Code);
        Assert.Contains("metadata quorum", error!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_first_group_of_a_cluster_names_the_quorum()
    {
        Destination queue = _world.Create("jobs", replicas: 5);
        LoseQuorum();
        Assert.Null(_client.Host.Cluster.Image.FindTopic(InternalTopics.ConsumerOffsets));
        Assert.Contains("metadata quorum", Receive(queue, "jobs").Error?.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_get_that_cannot_read_never_reports_an_empty_queue(bool recovers)
    {
        _world.Produce(_client.Id, _world.Create("jobs", replicas: 5), "job");
        LoseQuorum();
        Task<GetResult?> getting = _client.Start(() => _client.Channel.GetAsync("jobs", noAck: true));
        _world.World.RunFor(TimeSpan.FromSeconds(15));

        if (recovers)
        {
            _world.World.Seats[0].Start();
            Assert.Equal("job", ChannelClient.Show(Assert.IsType<GetResult>(_world.Finish(getting))));
            return;
        }

        ReplyException failure = Assert.Throws<ReplyException>(() => _world.Finish(getting));
        Assert.Equal(ReplyCode.InternalError, failure.Code);
        Assert.Contains("metadata quorum", failure.Message, StringComparison.Ordinal);
    }

    private (Destination Topic, string Group) CreateUnread(bool isQueue)
    {
        Receive(_world.Create("creates-the-coordinators"), "first");
        var logs = _client.Host.Cluster.Image.FindTopic(InternalTopics.ConsumerOffsets)!.Partitions;
        string name = Enumerable.Range(0, 100).Select(i => $"jobs{i}")
            .First(each => logs[KeyPartitions.Of(each, logs.Count)].Replicas.Count(id => id.Value <= 2) < 2);
        Destination topic = _world.Create(name, isQueue: isQueue, replicas: 5);
        _world.Produce(_client.Id, topic, "job");
        LoseQuorum();
        return (topic, name);
    }

    /// <summary>Through a broker that does not lead the partition.</summary>
    private FetchResult Receive(Destination topic, string group)
    {
        BrokerId entry = _world.LeaderOf(topic) == _client.Id ? Owner.Id : _client.Id;
        return _world.Run(entry, () => _world.Open(entry).ReceiveAsync(topic, group, new(1, TimeSpan.Zero), default));
    }

    private void LoseQuorum()
    {
        _world.World.RunFor(TimeSpan.FromSeconds(5));
        _world.World.Seats[0].Kill();
        _world.World.Seats[1].Kill();
        _world.World.RunFor(Outage);
        Assert.False(_world.Run(_client.Id, async () => await _client.Host.Cluster.BarrierAsync(Outage, default)));
    }

    private void End(string how)
    {
        if (how == "stopped")
            Owner.Stop();
        else
            Owner.Kill();
        _world.Until(() => !Owner.IsUp);
        if (how == "restarted")
        {
            Owner.Start();
            _world.Until(() => Owner.IsReady);
        }

        _world.World.RunFor(Outage);
    }

    private void Declare(string exchange, string type, params (string, FieldValue)[] arguments) =>
        _world.Run(_client.Id, () => _client.Connection.Topology.DeclareExchangeAsync(
            exchange, type, isDurable: true, isAutoDelete: true, isInternal: false, FieldTable.Of(arguments)));

    private void Bind(string exchange, string queue, string key = "") => _world.Run(
        Owner.Id, () => _subscriber.Connection.Topology.BindAsync(exchange, BindingKind.Queue, queue, key, default));
}
