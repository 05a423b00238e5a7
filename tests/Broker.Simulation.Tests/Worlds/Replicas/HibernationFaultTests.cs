using Broker.Model;
using Broker.Replication;
using Broker.Simulation.Worlds.Replicas;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Replicas;

/// <summary>The parts of hibernation that the Raft core leaves to its owner. Times are simulated.</summary>
public sealed class HibernationFaultTests
{
    public static TheoryData<int> Delays => [.. Enumerable.Range(0, 12).Select(step => 25 * step)];

    [Fact]
    public void A_write_to_a_hibernating_group_costs_three_messages_for_each_follower()
    {
        using Scenario scenario = Asleep();
        long before = scenario.World.MessagesOfGroups;

        for (int i = 0; i < 20; i++)
        {
            scenario.Store(1);
            scenario.For(500);
        }

        // A slow flush adds a round of heartbeats.
        Assert.InRange(scenario.World.MessagesOfGroups - before, 20 * 6, 20 * 8);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void A_leader_steps_down_one_election_timeout_after_its_links_fail(bool cutsOutbound, bool cutsInbound)
    {
        using Scenario scenario = Asleep();
        ReplicaSeat leader = scenario.Leader!;
        foreach (ReplicaSeat follower in scenario.Followers)
        {
            if (cutsOutbound)
                scenario.World.Network.Cut(leader.Id, follower.Id);
            if (cutsInbound)
                scenario.World.Network.Cut(follower.Id, leader.Id);
        }

        // A successor's messages would depose the leader too.
        scenario.World.Network.Cut(scenario.Followers.First().Id, scenario.Followers.Last().Id);
        scenario.For(400);
        scenario.Propose(1, leader);
        scenario.For(450);

        Assert.False(leader.Find(scenario.Group)!.Status.IsLeader);
        scenario.EndsWell();
    }

    // The followers' last responses must precede their recovery, and the leader's notice follow it.
    [Theory]
    [MemberData(nameof(Delays))]
    public void A_follower_reports_its_free_disk_space_before_it_hibernates(int delayMs)
    {
        using Scenario scenario = Asleep(firstSeed: 1 + delayMs);
        foreach (ReplicaSeat seat in scenario.Seats)
            seat.Disk.Capacity = seat.Disk.UsedBytes + 200;
        scenario.For(5000);
        scenario.Leader!.Kill();
        scenario.Until(() => scenario.LeaderStatus is { IsLeaderReady: true }, TimeSpan.FromSeconds(30));
        Assert.True(scenario.Leader!.Find(scenario.Group)!.HasFullMember);
        scenario.For(delayMs);

        foreach (ReplicaSeat seat in scenario.Seats)
            seat.Disk.Capacity = long.MaxValue;

        scenario.Until(() => scenario.Leader?.Find(scenario.Group) is { HasFullMember: false });
    }

    [Fact]
    public void A_hibernating_group_wakes_for_the_checkpoint_of_a_large_replay()
    {
        using Scenario scenario = Asleep();
        ReplicaSeat leader = scenario.Leader!;
        Replica replica = leader.Find(scenario.Group)!;
        (long bytes, LogIndex first) = (leader.Host!.WrittenBytes, replica.CommitIndex + 1);
        while (leader.Host.WrittenBytes - bytes < 80 << 10)
        {
            scenario.Store(100);
            scenario.Until(() => replica.IsAsleep);

            // The time that the group is awake also makes a checkpoint due.
            if (replica.Log.IsCheckpointed(first))
                (bytes, first) = (leader.Host.WrittenBytes, replica.CommitIndex + 1);
        }

        scenario.Until(() => replica.Log.IsCheckpointed(replica.CommitIndex), TimeSpan.FromSeconds(30));
    }

    [Theory]
    [InlineData("drain")]
    [InlineData("demotion")]
    [InlineData("full disk")]
    public void Every_reason_to_leave_uses_the_brokers_ranking(string reason)
    {
        for (int choice = 0; choice < 2; choice++)
        {
            using Scenario scenario = Asleep();
            ReplicaSeat leader = scenario.Leader!;
            ReplicaSeat preferred = scenario.Followers.ElementAt(choice);
            leader.Host!.ChoosePartitionSuccessors = () => (_, _) => preferred.Id;

            if (reason == "drain")
                scenario.World.Queue.After(1, leader.Life, "drain", () => _ = leader.Host.DrainAsync(default));
            else if (reason == "demotion")
                leader.Host.AvoidLeaders(new HashSet<BrokerId> { leader.Id });
            else
                leader.Disk.Capacity = leader.Disk.UsedBytes + 200;

            scenario.Until(() => scenario.Leader is { } next && next != leader);
            Assert.Equal(preferred.Id, scenario.Leader!.Id);
        }
    }

    [Fact]
    public void A_drain_tries_another_follower_if_the_preferred_one_does_not_campaign()
    {
        using Scenario scenario = Asleep();
        ReplicaSeat leader = scenario.Leader!;
        ReplicaSeat preferred = scenario.Followers.First();
        leader.Host!.ChoosePartitionSuccessors = () => (_, _) => preferred.Id;
        preferred.Host!.AvoidLeaders(new HashSet<BrokerId> { preferred.Id });

        scenario.World.Queue.After(1, leader.Life, "drain", () => _ = leader.Host.DrainAsync(default));

        scenario.Until(() => scenario.Leader is { } next && next != leader && next != preferred);
    }

    // In some seeds, groups never hibernate.
    private static Scenario Asleep(int firstSeed = 1)
    {
        for (int seed = firstSeed; ; seed++)
        {
            var scenario = new Scenario(seed, configure: world => world.HostOptions = world.HostOptions with
            {
                CheckpointBytes = ReplicaHostOptions.Default.CheckpointBytes,
                CheckpointInterval = TimeSpan.FromSeconds(20),
            });
            if (scenario.World.HostOptions.Raft.SleepTicks > 0)
            {
                scenario.Store(20);
                scenario.For(3000);
                Assert.All(scenario.Seats, seat => Assert.True(seat.IsAsleep(scenario.Group)));
                return scenario;
            }

            scenario.Dispose();
        }
    }
}
