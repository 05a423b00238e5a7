using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Exchanges.Services;
using Broker.Server.Routing;
using Broker.Server.Services;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Declarations of queues, exchanges and bindings on whole brokers.</summary>
[Trait("Tier", "Default")]
public sealed class DeclarationTests : IDisposable
{
    private static readonly QueueSpec Exclusive = new("mine", IsDurable: false, IsExclusive: true);

    private readonly RoutedWorld _world = new();
    private readonly Client _leader;
    private readonly Client _one;
    private readonly Client _other;

    public DeclarationTests()
    {
        BrokerId leader = _world.World.Metadata.Leadership.Leader;
        Client[] all = [.. _world.World.Seats.OrderBy(seat => seat.Id != leader).Select(seat => Connect(seat.Id))];
        (_leader, _one, _other) = (all[0], all[1], all[2]);
    }

    private ClusterImage Image => _world.World.Seat(_one.Broker).Cluster!.Image;

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void After_a_bind_no_broker_routes_without_it(bool isIsolated, bool rejects)
    {
        Declare(_one, new("q", true));
        _world.World.RunFor(TimeSpan.FromSeconds(2));
        if (isIsolated)
            Isolate(_other, rejects);
        else
            _world.World.Metadata.Slow(_other.Broker);

        for (int i = 0; i < 5; i++)
        {
            Bind(_one, "q", $"{i}");
            if (isIsolated)
                Assert.Equal(ReplyCode.InternalError, CodeOf(() => Route(_other, $"{i}")));
            else
                Assert.Single(Route(_other, $"{i}"));
        }
    }

    [Fact]
    public void Routing_and_repeated_declarations_need_no_metadata_quorum()
    {
        QueueDeclaration queue = Declare(_one, new("q", true));
        Bind(_one, "q");
        _world.World.Network.ResetChance = 0;
        _world.World.Seat(_leader.Broker).Kill();
        _world.World.Seat(_other.Broker).Kill();
        _world.World.RunFor(TimeSpan.FromSeconds(20));

        Assert.Equal(queue, Declare(_one, new("q", true)));
        Assert.False(Bind(_one, "q"));
        Assert.Single(Route(_one));
        Assert.Equal(ReplyCode.InternalError, CodeOf(() => Bind(_one, "q", "new")));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(20)]
    [InlineData(60)]
    public void Concurrent_declarations_through_a_failover_make_one_queue(int killAfterMs)
    {
        Declare(_one, new("first", true));
        var racing = new[] { _one, _other, _one }
            .Select(each => _world.Start(each.Broker, () => each.Session.DeclareQueueAsync(new("a:b", true)))).ToList();
        _world.World.RunFor(TimeSpan.FromMilliseconds(killAfterMs));
        _world.World.Seat(_leader.Broker).Kill();

        QueueDeclaration queue = Assert.Single(racing.Select(each => _world.Finish(each).Queue).Distinct());
        Assert.Equal([queue.Topic, "first"], Image.Topics.Keys.Where(name => !InternalTopics.IsInternal(name)));
    }

    [Fact]
    public void A_taken_name_gets_an_alias_and_a_native_queue_is_used_as_it_is()
    {
        _world.Create("x.y", isQueue: false);
        Destination native = _world.Create("native");
        _world.Finish(_world.Start(_one.Broker, ExchangeOperations.DeclareHost, new(new("prod"))));
        Assert.Equal("prod.q", Declare(Connect(_other.Broker, "prod"), new("q", true)).Topic);

        Assert.All(
            ["x.y", "x_y", "prod.q"], name => Assert.StartsWith(name + "-", Declare(_one, new(name, true)).Topic));
        Assert.Equal(native.Id, Declare(_one, new("native", true)).Id);
        FieldTable ttl = FieldTable.Of(("x-message-ttl", FieldValue.Of(5)));
        Assert.Equal(ReplyCode.PreconditionFailed, CodeOf(() => Declare(_one, new("native", true, Arguments: ttl))));
        Assert.Equal(ReplyCode.NotAllowed, CodeOf(() => Connect(_one.Broker, "missing")));
    }

    [Fact]
    public void Deleting_a_queue_spares_its_messages_without_force_and_always_a_topic_named_like_its_dead_letters()
    {
        _world.Create("q.dlq", isQueue: false);
        Declare(_one, new("q", true));
        Bind(_one, "q");
        BrokerId broker = _one.Broker;
        var queue = _world.Run(broker, async () => await _world.Open(broker).ResolveAsync("q", AclOperation.Write));
        _world.Produce(broker, queue.Value!, "job");

        var refusal = Assert.Throws<AdminException>(
            () => _world.Finish(_world.Start(broker, ExchangeOperations.DeleteQueue, new("q", "/"))));
        Assert.Equal(ErrorCode.PolicyViolation, refusal.Code);
        _world.Finish(_world.Start(broker, QueueOperations.Delete, new("q", Force: true)));
        Assert.Empty(Image.Topology.ToRecords());
        Assert.NotNull(Image.FindTopic("q.dlq"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_declaration_during_an_auto_delete_gives_a_new_queue(bool isDurable)
    {
        QueueSpec spec = new("q", isDurable, IsAutoDelete: true);
        QueueDeclaration old = Declare(_one, spec);
        _world.Do(_one.Broker, () => _ = ServiceOf(_one.Broker).Remover.RemoveAsync(old));

        QueueDeclaration next = Declare(_one, spec);
        _world.World.RunFor(TimeSpan.FromSeconds(15));
        Assert.NotEqual(old.Id, next.Id);
        Assert.Equal(next, Image.FindDeclaration("/", "q"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_auto_delete_spares_a_queue_with_a_consumer_on_another_broker_until_that_has_left(bool isIsolated)
    {
        QueueDeclaration queue = Declare(_one, new("q", true, IsAutoDelete: true));
        Destination topic = new(queue.Topic, queue.Id, 1, QueueKind.Declared);
        _world.Produce(_one.Broker, topic, "job");
        _world.Work(_other.Broker, topic, Settlement.Accept);
        IDisposable consumer = _world.Run(_other.Broker, () => Task.FromResult(
            _world.World.Seat(_other.Broker).Node!.Host!.Consumers.List("q", "amqp", RoutedWorld.Caller, false)));
        if (isIsolated)
            Isolate(_other, rejects: false);
        _world.World.RunFor(TimeSpan.FromSeconds(10));
        _world.Do(_one.Broker, () => _ = ServiceOf(_one.Broker).Remover.RemoveAsync(queue));
        _world.World.RunFor(TimeSpan.FromSeconds(30));
        Assert.Equal(queue, Image.FindDeclaration("/", "q"));

        _world.World.Network.MendAll();
        _world.World.Metadata.Mend();
        _world.Do(_other.Broker, consumer.Dispose);
        _world.Until(() => Image.FindDeclaration("/", "q") is null);
    }

    [Fact]
    public void A_declaration_leaves_the_share_group_of_another_topic_alone()
    {
        Destination orders = _world.Create("orders", isQueue: false);
        var offsets = _world.World.Seats.Select(seat => (seat.Id, seat.Node!.Services!.ShareOffsetService));
        Declare(_one, new("first", true));
        Dictionary<TopicPartition, long> start = new() { [new(orders.Name, 0)] = 0 };
        _world.World.RunFor(TimeSpan.FromSeconds(2));
        foreach (var (broker, service) in offsets)
            _world.Run(broker, () => service.AlterAsync(RoutedWorld.Caller, "billing", start));

        Assert.StartsWith("billing-", Declare(_one, new("billing", true)).Topic);
        Assert.Empty(Image.ConfigsOfGroup("billing"));
    }

    [Fact]
    public void An_exclusive_queue_is_locked_until_its_broker_is_gone()
    {
        Declare(_other, Exclusive);
        Assert.Equal(ReplyCode.ResourceLocked, CodeOf(() => Declare(_one, Exclusive)));
        Assert.Equal(ReplyCode.ResourceLocked, CodeOf(() => Bind(Connect(_other.Broker), Exclusive.Name)));

        _world.World.Seat(_other.Broker).Kill();
        _world.World.RunFor(TimeSpan.FromSeconds(3));
        Assert.Equal(_one.Broker, Declare(_one, Exclusive).Owner);
    }

    [Fact]
    public void Exclusive_queues_end_with_their_connection_through_an_outage_and_when_committed_late()
    {
        Declare(_one, Exclusive);
        _world.World.Seat(_leader.Broker).Kill();
        _world.World.Seat(_other.Broker).Kill();
        _world.Do(_one.Broker, () => _ = _one.Session.CloseAsync());
        _world.World.RunFor(TimeSpan.FromSeconds(40));
        _world.World.Seat(_leader.Broker).Start();
        _world.Restart(_other.Broker);
        _world.Until(() => Image.Topology.Bytes == 0);

        Client hasty = Connect(_one.Broker);
        var declaring = _world.Start(hasty.Broker, () => hasty.Session.DeclareQueueAsync(Exclusive));
        _world.Do(hasty.Broker, () => _ = hasty.Session.CloseAsync());
        _world.Until(() => Image.Topology.Bytes > 0);
        _world.Until(() => declaring.IsCompleted && Image.Topology.Bytes == 0);
    }

    private static ReplyCode CodeOf(Func<object> call) => Assert.Throws<ReplyException>(call).Code;

    private TopologyService ServiceOf(BrokerId broker) => _world.World.Seat(broker).Node!.Host!.Topology;

    private Client Connect(BrokerId broker, string host = "/")
    {
        // The AMQP listener starts the flow, which tracks the exclusive queues.
        _world.Do(broker, () => _ = _world.World.Seat(broker).Node!.Host!.Flow);
        return new(broker, _world.Run(broker, () => ServiceOf(broker).OpenAsync(RoutedWorld.Caller, host)));
    }

    private QueueDeclaration Declare(Client client, QueueSpec spec) =>
        _world.Run(client.Broker, () => client.Session.DeclareQueueAsync(spec)).Queue;

    private bool Bind(Client client, string queue, string key = "") =>
        _world.Run(client.Broker, () => client.Session.BindAsync("amq.direct", BindingKind.Queue, queue, key, default));

    private RouteTarget[] Route(Client client, string key = "") => _world.Run(client.Broker, async () =>
    {
        await client.Session.RefreshAsync();
        return client.Session.Route("amq.direct", key, default);
    });

    private void Isolate(Client client, bool rejects)
    {
        _world.World.Metadata.CutOff(client.Broker);
        foreach (BrokerId far in _world.World.Seats.Select(seat => seat.Id).Except([client.Broker]))
        {
            _world.World.Network.Block(client.Broker, far, rejects);
            _world.World.Network.Block(far, client.Broker, rejects);
        }
    }

    private sealed record Client(BrokerId Broker, TopologySession Session);
}
