using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Routing;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>What a broker without a majority returns to HTTP and AMQP callers.</summary>
public sealed class MinorityTests
{
    private static readonly TimeSpan Timers = TimeSpan.FromSeconds(20);
    private static readonly FetchOptions Poll = new(10, TimeSpan.FromSeconds(1));
    private static readonly BrokerId First = new(1);

    [Theory]
    [InlineData(3, false)]
    [InlineData(3, true)]
    [InlineData(5, false)]
    public void A_minority_serves_its_records_and_claims_nothing_else(short brokers, bool rejects)
    {
        using var routed = new RoutedWorld(brokers: brokers);
        ClusterWorld world = routed.World;
        Destination queue = routed.Create("jobs", replicas: brokers);
        routed.Produce(First, queue, "a");
        world.RunFor(TimeSpan.FromSeconds(5));
        ILookup<bool, BrokerId> isCutOff = world.Seats.ToLookup(seat => seat.Id.Value is 1 or 4, seat => seat.Id);
        foreach ((BrokerId near, BrokerId far) in isCutOff[true].SelectMany(_ => isCutOff[false], (a, b) => (a, b)))
        {
            world.Network.Block(near, far, rejects);
            world.Network.Block(far, near, rejects);
        }

        world.RunFor(Timers);

        Assert.Equal(isCutOff[true], world.Seats.Where(seat => seat.Cluster!.IsInMinority).Select(seat => seat.Id));
        Assert.Equal(rejects, world.Seat(First).Node!.IsCaughtUp);
        Assert.Equal(BrokerId.None, world.Seat(First).Cluster!.Controller);
        FetchResult page = Read(routed, queue, 0);
        Assert.Equal(["a"], RoutedWorld.Values(page));
        Assert.False(page.IsCaughtUp);
        Assert.Equal(RouteError.CutOff, Read(routed, queue, 1).Error);
        ICallerSession session = routed.Open(First, LockLifetime.Timed);
        Assert.Equal(
            RouteError.CutOff, routed.Run(First, () => session.ReceiveAsync(queue, "jobs", Poll, default)).Error);
        Assert.Equal(
            RouteError.CutOff, routed.Run(First, () => session.ResolveAsync("new", AclOperation.Read).AsTask()).Error);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_last_survivor_keeps_its_clients_and_shows_an_end_unless_it_missed_the_exits(bool isPaused)
    {
        using var routed = new RoutedWorld();
        ClusterWorld world = routed.World;
        Destination topic = routed.Create("orders", isQueue: false);
        routed.Produce(First, topic, "a");
        world.RunFor(TimeSpan.FromSeconds(5));
        if (isPaused)
            world.Seat(First).Life.PausedUntil = world.Queue.Now + TimeSpan.FromSeconds(3).Ticks;
        world.Network.ResetChance = 0;
        world.Seats[1].Kill();
        world.Seats[2].Kill();

        Assert.False(world.RunUntil(Timers, () => world.Seat(First).Cluster!.IsInMinority));
        FetchResult page = Read(routed, topic, 0);
        Assert.Equal(["a"], RoutedWorld.Values(page));
        Assert.Equal(!isPaused, page.IsCaughtUp);
    }

    [Theory]
    [InlineData(true, 0, true)]
    [InlineData(false, 2, true)]
    [InlineData(false, 30, false)]
    public void Unread_pings_and_a_short_pause_after_the_exits_leave_the_last_survivor_its_end(
        bool hasUnreadPings, int pauseSeconds, bool showsEnd)
    {
        using var routed = new RoutedWorld();
        ClusterWorld world = routed.World;
        Destination topic = routed.Create("orders", isQueue: false);
        routed.Produce(First, topic, "a");
        world.RunFor(TimeSpan.FromSeconds(5));
        (world.Network.ResetChance, world.Network.ResetsAccepted) = (0, hasUnreadPings);
        world.Seats[1].Kill();
        world.Seats[2].Kill();
        world.RunFor(TimeSpan.FromSeconds(5));
        TimeSpan pause = TimeSpan.FromSeconds(pauseSeconds);
        world.Seat(First).Life.PausedUntil = world.Queue.Now + pause.Ticks;

        Assert.False(world.RunUntil(pause + Timers, () => world.Seat(First).Cluster!.IsInMinority));
        Assert.Equal(showsEnd, Read(routed, topic, 0).IsCaughtUp);
    }

    [Fact]
    public void Half_of_the_brokers_keep_serving_without_the_voters()
    {
        using var routed = new RoutedWorld(brokers: 4);
        routed.World.Seats[1].PowerOff();
        routed.World.Seats[2].PowerOff();
        routed.World.RunFor(Timers);

        BrokerSeat left = routed.World.Seat(First);
        Assert.Equal((2, false), (left.Cluster!.BeyondSplit.Count, left.Cluster.IsInMinority));
        Assert.Null(left.Node!.NotReadyReason);
    }

    [Fact]
    public void An_election_sends_no_client_away()
    {
        using var routed = new RoutedWorld();
        BrokerSeat leader = routed.World.Seats.Single(seat => seat.Id == routed.World.MetadataLeader);
        leader.PowerOff();

        Assert.False(routed.World.RunUntil(Timers, () => routed.World.Seats.Any(
            seat => seat != leader && (seat.Cluster!.IsInMinority || seat.Cluster.BeyondSplit.Count > 0))));
    }

    private static FetchResult Read(RoutedWorld routed, Destination topic, long offset) =>
        routed.Run(First, () => routed.Open(First).ReadAsync(topic, [new(0, offset)], Poll, default));
}
