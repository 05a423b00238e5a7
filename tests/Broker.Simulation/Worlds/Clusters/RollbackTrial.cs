using Broker.Simulation.Disks;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>
/// A broker returns from an old snapshot beside a lagging broker, while all that have the newer records are down. The
/// lagging broker has seen it after the snapshot, so nothing may be lost. Needs three replicas of every partition.
/// </summary>
internal sealed class RollbackTrial(ClusterWorld world)
{
    /// <summary>One interval to announce a step, and one for the peers to store it.</summary>
    public static readonly TimeSpan Remembered = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan Elections = TimeSpan.FromSeconds(10);

    public string? Run()
    {
        BrokerSeat[] voters = [.. world.Seats.Take(ClusterWorld.Voters)];
        world.Queue.Random.Shuffle(voters);
        (BrokerSeat restored, BrokerSeat lagging) = (voters[0], voters[1]);
        if (world.Queue.Chance(0.5))
            End(restored);
        SimulatedFileSystem snapshot = restored.Disk.Durable();
        if (world.Converge("after a snapshot") is { } early)
            return early;

        world.RunFor(Remembered);
        End(lagging);
        world.Workload.UseOnly(world.Seats.Except([lagging]).Select(seat => seat.Id));
        Task written = world.Workload.Verify();
        if (!world.RunUntil(3 * Elections, () => written.IsCompleted))
            return world.Findings.First ?? $"Liveness: without {lagging.Name}, {world.Workload.Doing} does not finish";

        world.Workload.UseOnly(world.Seats.Select(seat => seat.Id));
        foreach (BrokerSeat seat in world.Seats)
            seat.Kill();
        world.Losses.RollBack(restored, snapshot);
        restored.Start();
        lagging.Start();
        world.RunFor(Elections);
        return world.Converge($"after {restored.Name} was rolled back")
            ?? (restored.Resets == 1 ? null : $"{restored.Name} gave up its votes {restored.Resets} times");
    }

    private void End(BrokerSeat seat)
    {
        Action[] ways = [seat.Stop, seat.Kill, seat.PowerOff, seat.ReattachVolume];
        ways[world.Queue.Random.Next(ways.Length)]();
        world.RunUntil(world.Options.Recovery, () => !seat.IsUp);
    }
}
