using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Lag;
using Broker.Protocol.Messages;
using Broker.Server.Health;
using Broker.Server.Monitoring.Lag;
using Broker.Server.Partitions;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Routing.Writing;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class GroupLagTests : IDisposable
{
    private static readonly BrokerId Entry = new(1);

    private readonly RoutedWorld _world = new(new ClusterWorld(
        1, new WorldOptions { Brokers = 3, HasNemesis = false, HasClients = false, SamplesLag = true }));

    private Router Router => (Router)_world.World.Seat(Entry).Node!.Host!.Router;

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Health_names_stuck_groups_but_neither_an_abandoned_one_nor_one_before_a_marker()
    {
        Destination orders = _world.Create("orders", isQueue: false, replicas: 1);
        Destination payments = _world.Create("payments", isQueue: false);
        _world.Produce(Entry, orders, "a", "b", "c");
        End(Begin(payments), commit: true);
        End(Begin(payments), commit: false);
        Commit("abandoned", orders, 1);
        Commit("stuck", orders, 1);
        Commit("finished", payments, 1);
        Join("stuck", orders);
        Join("new", orders);
        Join("finished", payments);

        _world.World.RunFor(TimeSpan.FromMinutes(9));
        Assert.Empty(Groups("group_stalled"));
        _world.World.RunFor(TimeSpan.FromMinutes(2));

        Assert.Equal([("new", Severity.Note), ("stuck", Severity.Warning)], Groups("group_stalled"));
        Assert.Equal(
            [("abandoned", 2, "stopped"), ("finished", 3, "caught_up"), ("new", 3, "stalled"), ("stuck", 2, "stalled")],
            Lags().Select(each => (each.Group, (int)each.Lag!, each.Status!.Trend)));
        Assert.InRange(Lags()[0].Status!.AgeMs!.Value, 660_000, 720_000);
    }

    [Fact]
    public void Health_names_a_group_before_retention_takes_its_records_and_after_it_has_skipped_them()
    {
        Destination orders = _world.Create("orders", isQueue: false, configs: [new("retention.ms", "240000")]);
        _world.Produce(Entry, orders, "a", "b", "c");
        Commit("billing", orders, 1);
        Commit("finished", orders, 3);

        _world.World.RunFor(TimeSpan.FromSeconds(160));
        Assert.Empty(Groups("group_losing_records"));
        _world.World.RunFor(TimeSpan.FromSeconds(40));
        Assert.Equal([("billing", Severity.Note)], Groups("group_losing_records"));
        Assert.Equal((2, 0), (Lags()[0].Lag, Lags()[0].Status!.Skipped));
        Assert.InRange(Lags()[0].Status!.RetentionLeftMs!.Value, 20_000, 40_000);

        _world.World.RunFor(TimeSpan.FromSeconds(100));
        Assert.Equal([("billing", Severity.Warning)], Groups("group_losing_records"));
        Commit("billing", orders, 3);
        Assert.Equal((0, 2), (Lags()[0].Lag, Lags()[0].Status!.Skipped));
        Assert.Equal([("billing", Severity.Warning)], Groups("group_losing_records"));
    }

    [Fact]
    public void A_queue_has_the_age_of_its_oldest_job_over_all_leaders()
    {
        Destination jobs = _world.Create("jobs", partitions: 3);
        _world.Finish(_world.Start(Entry, QueueOperations.Create, new("jobs", ReplicationFactor: 3)));
        _world.Produce(Entry, jobs, "a", "b");
        _world.World.RunFor(TimeSpan.FromMinutes(1));
        _world.Produce(Entry, jobs, "c");

        TotalLag lag = Assert.Single(Lags());

        Assert.Equal((3, null), (lag.Lag, lag.Status!.RetentionLeftMs));
        Assert.InRange(lag.Status.AgeMs!.Value, 60_000, 65_000);
    }

    [Fact]
    public void A_transaction_hangs_once_it_is_open_beyond_the_longest_timeout()
    {
        Destination payments = _world.Create("payments", isQueue: false);
        CallerTransaction open = Begin(payments);
        var services = _world.World.Seat(_world.LeaderOf(payments)).Node!.Services!;
        HangingTransactions transactions = new((HostedPartitions)services.Partitions, () => TimeSpan.FromMinutes(15));
        HealthConditions health = new();
        transactions.Register(health);

        transactions.Advance(0);
        transactions.Advance(19 * 60_000);
        Assert.Empty(health.Current());
        transactions.Advance(2 * 60_000);
        Assert.Equal("payments", Assert.Single(health.Current(services.Cluster.Image)).Resources![0].Name);

        End(open, commit: false);
        transactions.Advance(0);
        Assert.Empty(health.Current());
    }

    private IReadOnlyList<TotalLag> Lags() => _world.Finish(_world.Start(Entry, LagOperations.List, new())).Groups;

    private (string, Severity)[] Groups(string kind) =>
    [
        .. from seat in _world.World.Seats
           from condition in seat.Node!.Services!.Health.Current(seat.Cluster!.Image)
           where condition.Kind == kind
           from resource in condition.Resources!
           where resource.Type == Affected.Group
           orderby resource.Name
           select (resource.Name, condition.Severity),
    ];

    private CallerTransaction Begin(Destination topic) => _world.Run(Entry, async () =>
    {
        var transaction = (await Router.BeginTransactionAsync(Caller, "writer", TimeSpan.FromMinutes(1))).Value!;
        Assert.Null((await transaction.ProduceAsync(topic, Records("a")))[0].Error);
        return transaction;
    });

    private void End(CallerTransaction transaction, bool commit)
    {
        Assert.Null(_world.Run(Entry, () => transaction.EndAsync(commit)));
        _world.World.RunFor(TimeSpan.FromSeconds(2));
    }

    private void Commit(string group, Destination topic, long offset) => _world.Run(Entry, async () =>
    {
        await new GroupRequests(Router.Requests, Router.Leaders)
            .CommitAsync(Caller, group, topic.Name, [new(0, offset)]);
        return true;
    });

    /// <summary>The member's session outlasts the test, so it needs no heartbeats.</summary>
    private void Join(string group, Destination topic) => _world.Run(Entry, async () =>
    {
        using var subscription = new ProtocolWriter();
        subscription.WriteInt16(0);
        new ConsumerProtocolSubscription { Topics = { topic.Name } }.Write(subscription, 0);
        JoinGroupRequest join = new()
        {
            GroupId = group,
            ProtocolType = "consumer",
            SessionTimeoutMs = 1_800_000,
            RebalanceTimeoutMs = 300_000,
            Protocols = { new() { Name = "range", Metadata = subscription.ToArray() } },
        };
        var joined = await Router.Requests.ToCoordinatorAsync(Caller, group, join, 3, each => each.ErrorCode);
        SyncGroupRequest sync =
            new() { GroupId = group, MemberId = joined.MemberId, GenerationId = joined.GenerationId };
        var synced = await Router.Requests.ToCoordinatorAsync(Caller, group, sync, 2, each => each.ErrorCode);
        Assert.Equal(ErrorCode.None, synced.ErrorCode);
        return true;
    });
}
