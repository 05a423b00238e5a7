using Broker.Replication;
using Broker.Simulation.Worlds.Replicas;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Replicas;

/// <summary>
/// A restarted follower is served from disk, so slowly that one append outlasts the leader's timeout for lost ones. The
/// seed draws the sizes of appends, segments and the in-flight window.
/// </summary>
public sealed class LaggingFollowerTests
{
    private const int BytesPerSecond = 8 << 10;

    [Fact]
    public void A_throttled_follower_catches_up_at_the_full_rate_and_then_completes_a_majority() =>
        Searches.Run(3, seed =>
        {
            using Scenario scenario = Start(seed, isHardLimit: true);
            ReplicaSeat lagging = RestartAfter(scenario, entries: 400);

            scenario.Until(() => LagOf(scenario, lagging) == 0, TimeToCopy(scenario));

            scenario.Followers.Single(seat => seat != lagging).Kill();
            scenario.Store(5);
            scenario.EndsWell();
        });

    [Fact]
    public void Appends_that_are_lost_with_their_connection_are_sent_again() => Searches.Run(3, seed =>
    {
        using Scenario scenario = Start(seed, isHardLimit: true);
        ReplicaSeat lagging = RestartAfter(scenario, entries: 200);
        scenario.For(2000);
        scenario.Isolate(lagging);
        scenario.For(3000);
        Assert.NotEqual(0, LagOf(scenario, lagging));

        scenario.World.Network.Reset(lagging.Id);
        scenario.World.Network.MendAll();

        scenario.Until(() => LagOf(scenario, lagging) == 0, TimeToCopy(scenario));
    });

    [Fact]
    public void A_follower_gains_on_writes_of_several_times_the_rate() => Searches.Run(3, seed =>
    {
        using Scenario scenario = Start(seed, isHardLimit: false, tailCacheBytes: (seed % 3) << 15);
        ReplicaSeat lagging = RestartAfter(scenario, entries: 200);

        Write(scenario, TimeToCopy(scenario), until: () => LagOf(scenario, lagging) <= 2);

        Assert.InRange(LagOf(scenario, lagging), 0, 2);
        Assert.Equal(TimeSpan.Zero, scenario.Leader!.Host!.CatchUpLimitedFor);
        scenario.EndsWell();
    });

    [Fact]
    public void A_hard_limit_holds_and_is_reported_until_it_is_raised()
    {
        using Scenario scenario = Start(seed: 1, isHardLimit: true);
        ReplicaSeat lagging = RestartAfter(scenario, entries: 100);
        ReplicaHost leader = scenario.Leader!.Host!;

        Write(scenario, TimeSpan.FromSeconds(10), until: () => false);

        Assert.InRange(LagOf(scenario, lagging), 300, 600);
        Assert.InRange(leader.CatchUpLimitedFor.TotalSeconds, 8, 11);
        leader.Pace(catchUp: 1 << 30, scrub: 1 << 20, compaction: 1 << 20);
        scenario.Until(() => LagOf(scenario, lagging) == 0 && leader.CatchUpLimitedFor == TimeSpan.Zero);
    }

    private static Scenario Start(int seed, bool isHardLimit, long tailCacheBytes = 0) => new(seed, configure: world =>
    {
        world.TailCacheBytes = tailCacheBytes;
        world.HostOptions =
            world.HostOptions with { CatchUpBytesPerSecond = BytesPerSecond, IsCatchUpLimitHard = isHardLimit };
    });

    private static ReplicaSeat RestartAfter(Scenario scenario, int entries)
    {
        scenario.Store(1);
        scenario.For(500);
        ReplicaSeat follower = scenario.Followers.First();
        follower.Kill();
        for (int i = 0; i < entries; i += 20)
            scenario.Store(20);
        follower.Start();
        scenario.Until(() => follower.IsComplete);
        return follower;
    }

    private static void Write(Scenario scenario, TimeSpan duration, Func<bool> until)
    {
        for (int elapsed = 0; elapsed < duration.TotalMilliseconds && !until(); elapsed += 20)
        {
            scenario.Propose(1);
            scenario.For(20);
        }
    }

    /// <summary>In simulated time, with a margin for the probes.</summary>
    private static TimeSpan TimeToCopy(Scenario scenario) =>
        TimeSpan.FromSeconds(8 + (1.1 * scenario.Leader!.Find(scenario.Group)!.Log.SizeInBytes / BytesPerSecond));

    private static long LagOf(Scenario scenario, ReplicaSeat follower) =>
        scenario.Leader!.Find(scenario.Group)!.Log.LastIndex - follower.Find(scenario.Group)!.Log.LastIndex;
}
