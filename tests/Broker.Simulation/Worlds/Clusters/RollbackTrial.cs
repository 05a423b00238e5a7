using Broker.Simulation.Disks;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>
/// A broker returns from an old snapshot beside a lagging broker, and nothing may be lost. Either the lagging broker
/// has seen it after the snapshot, and all others are down, or it has not, and the others are silent for a few seconds.
/// Needs three replicas of every partition.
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
        bool hasSilentWitness = world.Queue.Chance(0.5);
        if (world.Queue.Chance(0.5))
            restored.EndAtRandom();
        SimulatedFileSystem snapshot = restored.Disk.Durable();
        if (world.Converge("after a snapshot") is { } early)
            return early;

        world.RunFor(Remembered);
        lagging.EndAtRandom();
        if (hasSilentWitness)
        {
            world.RunFor(Remembered);
            snapshot = restored.Disk.Durable();
        }

        world.Workload.UseOnly(world.Seats.Except([lagging]).Select(seat => seat.Id));
        Task written = world.Workload.Verify();
        if (!world.RunUntil(3 * Elections, () => written.IsCompleted))
            return world.Findings.First ?? $"Liveness: without {lagging.Name}, {world.Workload.Doing} does not finish";

        world.Workload.UseOnly(world.Seats.Select(seat => seat.Id));
        world.RunFor(Remembered);
        foreach (BrokerSeat seat in world.Seats)
        {
            if (hasSilentWitness && seat != restored && seat != lagging)
                Silence(seat, [restored, lagging]);
            else
                seat.Kill();
        }

        world.Losses.RollBack(restored, snapshot);
        restored.Start();
        lagging.Start();
        world.RunFor(hasSilentWitness ? TimeSpan.FromSeconds(world.Queue.Draw(1, 6)) : Elections);
        world.Network.MendAll();
        return world.Converge($"after {restored.Name} was rolled back")
            ?? (restored.Resets == 1 ? null : $"{restored.Name} gave up its votes {restored.Resets} times");
    }

    private void Silence(BrokerSeat witness, BrokerSeat[] starting)
    {
        foreach (BrokerSeat seat in starting)
        {
            world.Network.Cut(witness.Id, seat.Id);
            world.Network.Cut(seat.Id, witness.Id);
        }
    }
}
