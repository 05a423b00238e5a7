using Broker.Model;
using Broker.Protocol.Messages;
using Broker.Simulation.Clients;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;
using static Broker.Simulation.Worlds.Clusters.BrokerFault;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Brokers that stay slow or silent, and brokers that only seem slow.</summary>
public sealed class SlowBrokerTests
{
    private static readonly WorldOptions Calm =
        WorldOptions.Liveness with { HasNemesis = false, Torment = TimeSpan.FromSeconds(1) };

    public static MatrixTheoryData<BrokerFault, int, bool> Faults =>
        new([SlowOutbound, SlowInbound, PacketLoss, StarvedCpu, PoweredOff], [3, 5], [true, false]);

    [Fact]
    public void Clients_leave_a_metadata_leader_whose_bandwidth_is_exhausted() =>
        Check(seed: 8, brokers: 3, leader => new([], leader, SlowOutbound));

    [Theory]
    [Trait("Tier", "Full")]
    [MemberData(nameof(Faults))]
    public void Clients_leave_a_slow_or_silent_broker(BrokerFault fault, int brokers, bool leadsMetadata) => Check(
        seed: (int)fault + brokers + (leadsMetadata ? 0 : 9),
        brokers,
        leader => new([], leadsMetadata ? leader : (leader % brokers) + 1, fault));

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(3, Killed)]
    [InlineData(5, PoweredOff)]
    public void Brokers_with_slow_disks_replace_a_dead_leader(int brokers, BrokerFault fault) =>
        Check(seed: 4, brokers, leader => new([], leader, fault) { SlowFlush = TimeSpan.FromMilliseconds(120) });

    [Fact]
    public void An_idle_broker_leads_again_only_when_its_bandwidth_is_back() => UnderLoad(1, (world, slow) =>
    {
        BrokerId victim = LeaderOfLoad(world);
        slow.Apply(victim, SlowOutbound);
        world.RunFor(TimeSpan.FromSeconds(25));
        slow.End();
        for (int second = 0; second < 90; second++)
        {
            Assert.Equal([victim], Demoted(world));
            Assert.NotEqual(victim, LeaderOfLoad(world));
            world.RunFor(TimeSpan.FromSeconds(1));
        }

        world.Network.MendAll();
        Assert.True(world.RunUntil(TimeSpan.FromSeconds(60), () => LeaderOfLoad(world) == victim));
        Assert.Empty(Demoted(world));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_slow_broker_is_demoted_while_a_follower_catches_up(int lagging) => UnderLoad(1, (world, slow) =>
    {
        BrokerId victim = LeaderOfLoad(world);
        BrokerSeat follower = world.Seats.Where(seat => seat.Id != victim).ElementAt(lagging);
        follower.Kill();
        world.RunFor(TimeSpan.FromSeconds(20));
        Assert.Equal(victim, LeaderOfLoad(world));

        slow.Apply(victim, SlowOutbound);
        follower.Start();
        long end = world.Queue.Now + TimeSpan.FromSeconds(15).Ticks;
        Assert.True(world.RunUntil(TimeSpan.FromSeconds(15), () => SlowFaults.IsDemoted(world.Seat(victim))));
        Assert.DoesNotContain(follower.Id, world.Metadata.Image.FindTopic(SlowFaults.Topic)!.Partitions[0].InSync);
        world.RunFor(TimeSpan.FromTicks(end - world.Queue.Now));

        Assert.Equal([victim], Demoted(world));
        Assert.True(world.RunUntil(TimeSpan.FromSeconds(15), () => LeaderOfLoad(world) != victim));
    });

    [Fact]
    public void Switching_demotion_off_returns_the_leadership_and_keeps_the_warning() => UnderLoad(1, (world, slow) =>
    {
        BrokerId victim = LeaderOfLoad(world);
        slow.Apply(victim, SlowOutbound);
        world.RunFor(TimeSpan.FromSeconds(25));
        slow.End();
        Assert.NotEqual(victim, LeaderOfLoad(world));

        var request = new IncrementalAlterConfigsRequest();
        request.Resources.Add(new()
        {
            ResourceType = 4,
            ResourceName = "",
            Configs = { new() { Name = "slow.broker.demotion.enable", Value = "false" } },
        });
        KafkaClient admin = world.Workload.Add("operator");
        _ = admin.Begin(() => admin.TryAskAsync(world.MetadataLeader, request, 1));

        Assert.True(world.RunUntil(TimeSpan.FromSeconds(60), () => LeaderOfLoad(world) == victim));
        Assert.Equal([victim], Demoted(world));
    });

    [Theory]
    [InlineData(SlowOutbound, 1)]
    [InlineData(SlowOutbound, 3)]
    [InlineData(PacketLoss, 3)]
    [InlineData(StarvedCpu, 3)]
    public void Equally_slow_brokers_are_not_demoted_wherever_the_load_is(BrokerFault fault, int partitions) =>
        UnderLoad(partitions, (world, slow) =>
        {
            foreach (BrokerSeat seat in world.Seats)
                slow.Apply(seat.Id, fault);
            AssertNoDemotion(world);
        });

    [Fact]
    public void A_distant_broker_is_not_demoted() => UnderLoad(1, (world, _) =>
    {
        (world.Network.DistantBroker, world.Network.Distance) = (LeaderOfLoad(world), TimeSpan.FromMilliseconds(125));
        AssertNoDemotion(world);
    });

    private static void AssertNoDemotion(ClusterWorld world)
    {
        for (int second = 0; second < 45; second++)
        {
            world.RunFor(TimeSpan.FromSeconds(1));
            Assert.Empty(Demoted(world));
        }
    }

    private static BrokerId[] Demoted(ClusterWorld world) =>
        [.. world.Seats.Where(SlowFaults.IsDemoted).Select(seat => seat.Id)];

    private static BrokerId LeaderOfLoad(ClusterWorld world) =>
        world.Metadata.Image.FindTopic(SlowFaults.Topic)!.Partitions[0].Leader;

    private static void UnderLoad(int partitions, Action<ClusterWorld, SlowFaults> test)
    {
        // This seed returns leaderships to the preferred replicas.
        var world = new ClusterWorld(4, Calm);
        try
        {
            world.StartAll();
            Assert.True(world.RunUntil(Calm.Recovery, world.AllReady));
            var slow = new SlowFaults(world);
            _ = world.Workload.Add("test").Begin(() => slow.StartLoadAsync(partitions));
            world.RunFor(TimeSpan.FromSeconds(3));
            test(world, slow);
            Assert.Null(world.Findings.First);
        }
        finally
        {
            world.End();
        }
    }

    /// <param name="faults">Takes the metadata leader.</param>
    private static void Check(int seed, int brokers, Func<int, PermanentFaults> faults)
    {
        WorldOptions options =
            Calm with { Brokers = brokers, PermanentFaults = leader => faults(leader) with { Brokers = brokers } };
        string? finding = new ClusterWorld(seed, options).Run();
        Assert.True(finding is null, $"seed {seed}: {finding}");
    }
}
