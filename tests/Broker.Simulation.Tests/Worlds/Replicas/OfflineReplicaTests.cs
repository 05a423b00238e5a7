using Broker.Model;
using Broker.Replication;
using Broker.Simulation.Network;
using Broker.Simulation.Worlds.Replicas;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Replicas;

/// <summary>A group hibernates while a replica that lacks its last entries is offline.</summary>
public sealed class OfflineReplicaTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_group_is_silent_and_the_replica_catches_up_without_a_write_when_it_returns(bool isKilled)
    {
        using Scenario scenario = Hibernating();
        ReplicaSeat offline = scenario.Followers.First();
        if (isKilled)
            offline.Kill();
        else
            scenario.Isolate(offline);
        StoreAndSleepWithout(scenario, offline);
        Assert.DoesNotContain(offline.Id, scenario.LeaderStatus!.InSync);
        if (isKilled)
        {
            scenario.For(500);
            long messages = scenario.World.MessagesOfGroups;
            scenario.For(10_000);
            Assert.Equal(messages, scenario.World.MessagesOfGroups);
        }

        scenario.World.Heal();
        AssertCatchesUp(scenario, offline);
    }

    [Fact]
    public void A_group_that_is_awake_when_a_broker_restarts_hibernates_without_waiting_for_its_replica()
    {
        using Scenario scenario = Hibernating();
        ReplicaSeat offline = scenario.Followers.First();
        scenario.Store(1);
        offline.Kill();
        scenario.Until(() => scenario.LeaderStatus?.InSync.Contains(offline.Id) == false);

        offline.OpeningTime = TimeSpan.FromSeconds(10);
        offline.Start();
        scenario.Until(() => scenario.Leader!.HasSessionWith(offline.Id));
        scenario.For(100);
        Assert.DoesNotContain(offline.Id, scenario.LeaderStatus!.InSync);
        scenario.Until(() => scenario.Leader!.IsAsleep(scenario.Group));
        Assert.Null(offline.Find(scenario.Group));
        AssertCatchesUp(scenario, offline);
    }

    [Fact]
    public void A_restarted_replica_rejoins_the_ISR_only_with_what_was_committed_without_it()
    {
        using Scenario scenario = Hibernating();
        ReplicaSeat offline = scenario.Followers.First();
        offline.Kill();
        StoreAndSleepWithout(scenario, offline);
        scenario.Store(100);
        scenario.For(60_000);
        LogIndex committed = scenario.Leader!.Find(scenario.Group)!.CommitIndex;

        scenario.World.Network.Inbound[offline.Id] = new SlowHost(scenario.World.Queue, bytesPerSecond: 20_000);
        offline.Start();
        scenario.Until(() => scenario.LeaderStatus!.InSync.Contains(offline.Id), Limit);

        Assert.True(offline.Find(scenario.Group)!.Log.FlushedIndex >= committed);
        scenario.EndsWell();
    }

    [Fact]
    public void The_group_hibernates_until_a_restarted_broker_has_opened_all_logs()
    {
        using Scenario scenario = Hibernating();
        ReplicaSeat offline = scenario.Followers.First();
        offline.Kill();
        StoreAndSleepWithout(scenario, offline);
        scenario.For(500);
        long messages = scenario.World.MessagesOfGroups;

        offline.OpeningTime = TimeSpan.FromSeconds(5);
        offline.Start();
        scenario.For(9000);
        Assert.NotNull(offline.Find(scenario.Group));
        Assert.Equal(messages, scenario.World.MessagesOfGroups);
        AssertCatchesUp(scenario, offline);
    }

    [Fact]
    public void A_group_elects_a_leader_although_other_logs_are_slow_to_open_on_every_broker()
    {
        using Scenario scenario = Hibernating();
        foreach (ReplicaSeat seat in scenario.Seats)
        {
            seat.Kill();
            seat.OpeningTime = TimeSpan.FromSeconds(20);
            seat.Start();
        }

        scenario.For(35_000);

        Assert.DoesNotContain(scenario.Seats, seat => seat.IsComplete);
        Assert.Contains(scenario.Seats, seat => seat.Find(scenario.Group)!.Status.IsLeaderReady);
    }

    [Fact]
    public void A_replica_that_returns_within_the_same_session_catches_up()
    {
        using Scenario scenario = Hibernating();
        ReplicaSeat stalled = scenario.Followers.First();
        TimeSpan stall = scenario.World.HostOptions.LagLimit + TimeSpan.FromSeconds(20);
        stalled.Life.Stalled = ("groups-0", scenario.World.Queue.Now + stall.Ticks);
        StoreAndSleepWithout(scenario, stalled);
        Assert.DoesNotContain(stalled.Id, scenario.LeaderStatus!.InSync);
        AssertCatchesUp(scenario, stalled);
    }

    [Fact]
    public void The_returned_replica_and_the_follower_replace_a_leader_that_died_asleep()
    {
        using Scenario scenario = Hibernating();
        ReplicaSeat offline = scenario.Followers.First();
        offline.Kill();
        StoreAndSleepWithout(scenario, offline);
        scenario.Leader!.Kill();
        offline.Start();
        scenario.Until(() => scenario.Leader is not null);
        scenario.Store(5);
        scenario.EndsWell();
    }

    [Fact]
    public void The_offline_replica_stops_holding_back_the_log_although_the_group_gets_no_ticks()
    {
        using Scenario scenario = Hibernating();
        ReplicaSeat offline = scenario.Followers.First();
        offline.Kill();
        StoreAndSleepWithout(scenario, offline);
        Replica leader = scenario.Leader!.Find(scenario.Group)!;
        Assert.Equal(LogIndex.Zero, scenario.Leader!.CleanPointOf(scenario.Group));

        scenario.World.RunFor(scenario.World.HostOptions.RebuildDelay * 1.5);
        Assert.True(leader.IsAsleep);
        Assert.Equal(leader.CommitIndex, scenario.Leader!.CleanPointOf(scenario.Group));
    }

    private static void StoreAndSleepWithout(Scenario scenario, ReplicaSeat offline)
    {
        scenario.Store(10);
        scenario.Until(() => scenario.Seats.All(seat => seat == offline || seat.IsAsleep(scenario.Group)), Limit);
    }

    private static void AssertCatchesUp(Scenario scenario, ReplicaSeat returning)
    {
        LogIndex end = scenario.Leader!.Find(scenario.Group)!.CommitIndex;
        scenario.Until(
            () => returning.Find(scenario.Group)?.CommitIndex >= end
                && scenario.LeaderStatus?.InSync.Length == scenario.Seats.Count
                && scenario.Seats.All(seat => seat.IsAsleep(scenario.Group)),
            Limit);
        scenario.EndsWell();
    }

    // A world draws its options from its seed. Odd seeds wait ten minutes for an offline replica.
    private static Scenario Hibernating()
    {
        for (int seed = 1; ; seed += 2)
        {
            var scenario = new Scenario(seed);
            if (scenario.World.HostOptions is { OwnerLoops: 1, Raft.SleepTicks: > 0 })
                return scenario;
            scenario.Dispose();
        }
    }
}
