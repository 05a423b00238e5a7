using Broker.Simulation.Worlds.Replicas;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Replicas;

/// <summary>
/// Replicas that their leader can't bring up by appends, because what they lack is gone, begin anew; crossed with
/// what may come in between.
/// </summary>
public sealed class RebuildTests
{
    [Fact]
    public void Whoever_comes_back_behind_the_log_start_begins_anew_and_counts() => OnEvenSeeds(seed =>
    {
        using var scenario = new Scenario(seed);
        ReplicaSeat away = scenario.Followers.First();
        away.Kill();
        Shorten(scenario);
        away.Start();
        UntilLevel(scenario, away);
        Assert.True(away.Find(scenario.Group)!.Log.FirstIndex.Value > 1);

        // Nothing is committed without it from here on.
        scenario.Followers.First(seat => seat != away).Kill();
        scenario.Store(20);
        scenario.EndsWell();
    });

    [Fact]
    public void Power_cuts_at_every_step_of_it_cost_nothing() => OnEvenSeeds(seed =>
    {
        using var scenario = new Scenario(seed);
        for (int round = 0; round < 5; round++)
        {
            ReplicaSeat away = scenario.Followers.First();
            away.Kill();
            Shorten(scenario);
            away.Start();
            scenario.For((7 * round) + (3 * (seed % 22)));
            away.PowerOff();
            away.Start();
            UntilLevel(scenario, away);
        }

        scenario.EndsWell();
    });

    [Fact]
    public void The_leader_may_die_before_it_has_given_all() => OnEvenSeeds(seed =>
    {
        using var scenario = new Scenario(seed);
        ReplicaSeat away = scenario.Followers.First();
        away.Kill();
        Shorten(scenario);
        away.Start();
        scenario.For(2 + (5 * (seed % 22)));
        ReplicaSeat leader = scenario.Leader!;
        leader.PowerOff();
        scenario.For(1500);
        leader.Start();
        scenario.EndsWell();
        Assert.All(scenario.Seats, seat => Assert.Null(seat.Find(scenario.Group)!.Log.Damage));
    });

    [Fact]
    public void It_goes_on_taking_votes_and_entries_while_others_come_and_go() => OnEvenSeeds(seed =>
    {
        using var scenario = new Scenario(seed);
        for (int round = 0; round < 4; round++)
        {
            scenario.Until(() => scenario.Leader is not null);
            ReplicaSeat away = scenario.Followers.ElementAt(round % 2);
            scenario.Isolate(away);
            Shorten(scenario);
            scenario.World.Network.MendAll();
            scenario.For(10 * round);
            scenario.Leader?.Kill();
            scenario.For(2000);
            scenario.EndsWell();
        }
    });

    // It is heard of, but can't be brought up: waiting for it would fill the disks of the others as well.
    [Fact]
    public void Retention_does_not_wait_for_whoever_has_no_room_to_begin_anew() => OnEvenSeeds(seed =>
    {
        using var scenario = new Scenario(seed);
        ReplicaSeat away = scenario.Followers.First();
        away.Kill();
        Shorten(scenario);
        away.Disk.Capacity = away.Disk.UsedBytes;
        away.Start();
        scenario.For(3000);

        Shorten(scenario);

        away.Disk.Capacity = long.MaxValue;
        UntilLevel(scenario, away);
        scenario.EndsWell();
    });

    [Fact]
    public void Retention_does_not_wait_for_whoever_lives_and_has_no_room_for_more() => OnEvenSeeds(seed =>
    {
        using var scenario = new Scenario(seed);
        ReplicaSeat full = scenario.Followers.First();

        // Until the other follower's first heartbeat, the leader would refuse records, and these are not retried.
        scenario.For(500);
        full.Disk.Capacity = full.Disk.UsedBytes;

        Shorten(scenario);
        Shorten(scenario);

        full.Disk.Capacity = long.MaxValue;
        UntilLevel(scenario, full);
        scenario.EndsWell();
    });

    // With an even seed, retention does not wait for an offline replica.
    private static void OnEvenSeeds(Action<int> test) => Searches.Run(3, seed => test(2 * (seed % 1_000_000_000)));

    private static void Shorten(Scenario scenario)
    {
        long before = FirstOf(scenario);
        for (int i = 0; i < 3; i++)
        {
            scenario.FillSegments();
            scenario.Leader!.Find(scenario.Group)!.ApplyRetention(-1, 4 << 10);
            scenario.For(200);
        }

        Assert.True(FirstOf(scenario) > before);
    }

    private static long FirstOf(Scenario scenario) =>
        scenario.Leader!.Find(scenario.Group)!.Log.FirstIndex.Value;

    private static void UntilLevel(Scenario scenario, ReplicaSeat seat) => scenario.Until(() =>
        seat.Find(scenario.Group) is { } replica && replica.CommitIndex == scenario.Group.LastCommitted
        && replica.Log.LastIndex >= scenario.Group.LastCommitted);
}
