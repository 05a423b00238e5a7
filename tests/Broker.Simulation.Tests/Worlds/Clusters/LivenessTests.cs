using Broker.Metadata;
using Broker.Model;
using Broker.Server.Routing;
using Broker.Simulation.Clients;
using Broker.Simulation.Invariants.Clients;
using Broker.Simulation.Time;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;
using static Broker.Simulation.Worlds.Clusters.LinkFault;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Faults that do not heal. <c>scripts/simulate --world liveness SEED --trace</c> replays a seed.</summary>
public sealed class LivenessTests
{
    private static readonly WorldOptions Calm =
        WorldOptions.Liveness with { HasNemesis = false, Torment = TimeSpan.FromSeconds(1) };

    [Fact]
    public void Clients_progress_without_the_link_between_the_metadata_leader_and_a_broker() =>
        Check((leader, other, _) => new([(leader, other, Cut), (other, leader, Cut)]));

    [Fact]
    public void Clients_leave_an_isolated_broker() => Check((leader, other, third) =>
        new([(other, leader, Rejected), (leader, other, Rejected), (other, third, Cut), (third, other, Cut)]));

    [Fact]
    [Trait("Tier", "Full")]
    public void Clients_leave_a_minority_of_five_that_had_the_metadata_leader() =>
        TrySeeds(Calm with { Brokers = 5, PermanentFaults = Split });

    [Fact]
    [Trait("Tier", "Full")]
    public void A_metadata_leader_that_cannot_be_dialled_steps_aside() =>
        Check((leader, other, third) => new([(other, leader, Filtered), (third, leader, Filtered)]));

    [Fact]
    [Trait("Tier", "Full")]
    public void A_hung_leader_that_hears_only_one_follower_is_replaced() =>
        Check((_, other, third) => new([(third, other, Filtered)], other, BrokerFault.HungDisk));

    [Fact]
    public void Consumers_leave_a_former_leader_whose_disk_is_hung() =>
        Check((_, other, _) => new([], other, BrokerFault.HungDisk));

    [Fact]
    [Trait("Tier", "Full")]
    public void A_former_leader_that_hears_no_replica_learns_of_its_successor_from_the_metadata() =>
        Check((leader, other, third) =>
            new([(other, leader, Filtered), (leader, other, Filtered), (third, other, Filtered)]));

    [Fact]
    [Trait("Tier", "Full")]
    public void A_broker_whose_connections_are_refused_still_names_the_leaders_that_it_hears() =>
        Check((leader, other, third) =>
            new([(other, leader, Rejected), (other, third, Rejected), (third, other, Rejected)]));

    [Fact]
    [Trait("Tier", "Full")]
    public void A_healthy_majority_of_three_stays_available() => Searches.RunWorlds("liveness", 1);

    [Fact]
    [Trait("Tier", "Full")]
    public void A_healthy_majority_of_five_stays_available() => Searches.RunWorlds("liveness-5", 1);

    [Fact]
    [Trait("Tier", "Full")]
    public void Distant_brokers_stay_available() => Searches.RunWorlds("distant", 1);

    [Fact]
    public void A_broker_whose_disk_stays_hung_loses_its_replicas_and_returns_when_it_recovers()
    {
        var world = new ClusterWorld(2, Calm with { Brokers = 4, LosesABroker = true, HasStalls = true });
        try
        {
            world.StartAll();
            world.Workload.Begin();
            world.RunFor(TimeSpan.FromSeconds(2));
            world.Workload.Stop();
            Assert.Null(world.Converge("before the fault"));
            BrokerSeat hung = world.Seats.First(seat => seat.Id != world.MetadataLeader);
            int ReplicasOnHung() => world.Metadata.Image.Topics.Values.SelectMany(topic => topic.Partitions)
                .Count(partition => partition.Replicas.Contains(hung.Id));
            Assert.NotEqual(0, ReplicasOnHung());

            hung.Pace.HungUntil = world.Queue.Now + TimeSpan.FromSeconds(30).Ticks;
            (int Replicas, bool IsFenced, bool IsShownAlive) seen = default;
            world.Queue.After(29_000 * EventQueue.TicksPerMillisecond, world.Queue.World, "look", () => seen = (
                ReplicasOnHung(),
                !world.Metadata.Image.IsAlive(hung.Id),
                world.Seats.All(seat => seat.Cluster!.IsAlive(hung.Id))));
            world.RunFor(TimeSpan.FromSeconds(31));

            Assert.Equal((0, true, true), seen);
            Assert.True(world.RunUntil(TimeSpan.FromSeconds(30), () => world.Metadata.Image.IsAlive(hung.Id)));
            Assert.Null(world.Converge("after the disk recovered"));
        }
        finally
        {
            world.End();
        }
    }

    [Fact]
    public void A_broken_link_moves_leadership_to_the_replica_that_reaches_both_and_routed_calls_around_it()
    {
        using var routed = new RoutedWorld();
        ClusterWorld world = routed.World;
        Destination spread = routed.Create("spread", partitions: 3, isQueue: false);
        Destination single = routed.Create("single", isQueue: false, replicas: 1);
        BrokerId host = routed.LeaderOf(single);
        (BrokerId entry, BrokerId between) = routed.FollowersOf(single);
        routed.Produce(entry, single, "direct");

        world.Network.Cut(entry, host);
        world.Network.Cut(host, entry);
        world.RunFor(TimeSpan.FromSeconds(20));

        ClusterImage image = world.Metadata.Image;
        Assert.All(image.FindTopic("spread")!.Partitions, partition =>
            Assert.Equal((between, 3), (partition.Leader, partition.InSync.Length)));
        Assert.All(world.Seats, seat => Assert.True(image.IsAlive(seat.Id)));
        routed.Produce(entry, spread, "any");
        routed.Produce(entry, single, "relayed");
        Assert.Equal(["direct", "relayed"], routed.ReadAll(entry, single).Select(RoutedWorld.ValueOf));
    }

    [Fact]
    public void A_producer_leaves_an_isolated_leader_although_its_request_to_the_hinted_replica_times_out()
    {
        using var routed = new RoutedWorld();
        ClusterWorld world = routed.World;
        Destination topic = routed.Create("orders", isQueue: false);
        var ledger = new TopicLedger("orders", topic.Id, replicas: 3, minInSync: 1);
        ledger.Grow(1);
        world.Workload.Adopt(ledger);
        BrokerId leader = routed.LeaderOf(topic);
        foreach (BrokerSeat other in world.Seats.Where(seat => seat.Id != leader))
        {
            world.Network.Cut(other.Id, leader);
            world.Network.Cut(leader, other.Id);
            other.Life.PausedUntil = world.Queue.Now + TimeSpan.FromSeconds(10).Ticks;
        }

        var producer = new StockClient(world.Workload.Add("producer"), leader, world.Invariants) { KnowsEpochs = true };
        Task written = producer.Client.Begin(() => producer.WriteAsync(ledger.Partitions[0]));

        Assert.True(world.RunUntil(TimeSpan.FromSeconds(40), () => written.IsCompletedSuccessfully));
        Assert.Null(world.Findings.First);
    }

    [Fact]
    public void Every_new_client_of_a_minority_finds_a_topic_that_the_majority_created()
    {
        using var routed = new RoutedWorld(brokers: 5);
        ClusterWorld world = routed.World;
        Split(4).Apply(world);
        world.RunFor(TimeSpan.FromSeconds(20));
        StockClient NewClient(string name, int bootstrap) =>
            new(world.Workload.Add(name), new BrokerId(bootstrap), world.Invariants);
        StockClient admin = NewClient("admin", 1);
        Task created = admin.Client.Begin(() => admin.CreateTopicAsync("orders", 1));
        routed.Until(() => created.IsCompleted);
        var ledger = new TopicLedger("orders", world.Metadata.Image.FindTopic("orders")!.Id, replicas: 3, minInSync: 1);
        ledger.Grow(1);
        world.Workload.Adopt(ledger);

        Task[] writes = [.. Enumerable.Range(0, 60).Select(each => NewClient($"producer-{each}", 5))
            .Select(producer => producer.Client.Begin(() => producer.WriteAsync(ledger.Partitions[0])))];

        // 3 s on the bootstrap connection, and 3 s on each broker of the minority.
        Assert.True(world.RunUntil(TimeSpan.FromSeconds(12), () => writes.All(each => each.IsCompleted)));
        Assert.Null(world.Seat(new BrokerId(5)).Cluster!.Image.FindTopic("orders"));
        Assert.Null(world.Findings.First);
    }

    [Fact]
    public void Without_the_metadata_quorum_a_broker_without_a_replica_finds_the_new_leader()
    {
        using var routed = new RoutedWorld(brokers: 5);
        ClusterWorld world = routed.World;
        Destination topic = routed.Create("orders", isQueue: false);
        BrokerId leader = routed.LeaderOf(topic);
        BrokerId entry = world.Seats.Select(seat => seat.Id).Except(world.ReplicasOf(new(topic.Id, 0))).First();
        routed.Produce(entry, topic, "before");

        foreach (BrokerSeat seat in world.Seats)
            world.Metadata.CutOff(seat.Id);
        world.Seat(leader).Kill();
        routed.Produce(entry, topic, "after");

        Assert.Equal(leader, routed.LeaderOf(topic));
        Assert.Equal(["before", "after"], routed.ReadAll(entry, topic).Select(RoutedWorld.ValueOf));
    }

    [Fact]
    public void Without_the_metadata_quorum_a_broker_without_a_replica_finds_a_fenced_leader_that_has_returned()
    {
        using var routed = new RoutedWorld();
        ClusterWorld world = routed.World;
        Destination topic = routed.Create("orders", isQueue: false, replicas: 1);
        BrokerId host = routed.LeaderOf(topic);
        (BrokerId entry, BrokerId third) = routed.FollowersOf(topic);
        routed.Produce(entry, topic, "before");
        foreach (BrokerId other in (BrokerId[])[entry, third])
        {
            world.Network.Cut(other, host);
            world.Network.Cut(host, other);
        }

        routed.Until(() => !world.Seat(entry).Cluster!.Image.IsAlive(host));
        foreach (BrokerSeat seat in world.Seats)
            world.Metadata.CutOff(seat.Id);
        world.RunFor(TimeSpan.FromSeconds(10));
        world.Network.MendAll();
        world.RunFor(TimeSpan.FromSeconds(10));
        routed.Produce(entry, topic, "after");

        Assert.False(world.Metadata.Image.IsAlive(host));
        Assert.Equal(["before", "after"], routed.ReadAll(entry, topic).Select(RoutedWorld.ValueOf));
    }

    /// <summary>Cuts this broker and broker 5 off from the others.</summary>
    private static PermanentFaults Split(int broker)
    {
        IEnumerable<(int, int, LinkFault)> links =
            from one in Enumerable.Range(1, 5)
            from other in Enumerable.Range(1, 5)
            where (one == broker || one == 5) != (other == broker || other == 5)
            select (one, other, Cut);
        return new([.. links]) { Brokers = 5 };
    }

    /// <param name="faults">Takes the metadata leader and the two other brokers.</param>
    private static void Check(Func<int, int, int, PermanentFaults> faults) => TrySeeds(
        Calm with { PermanentFaults = leader => faults(leader, (leader % 3) + 1, ((leader + 1) % 3) + 1) });

    private static void TrySeeds(WorldOptions options) => Searches.Run(1, first: 4, test: seed =>
    {
        if (new ClusterWorld(seed, options).Run() is { } violation)
            Assert.Fail(violation);
    });
}
