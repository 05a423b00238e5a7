using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Queues;
using Broker.Server.Routing;
using Broker.Server.Services;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class QueueDeletionTests
{
    private const string Name = "jobs";

    public enum Victim
    {
        None,
        PartitionLeader,
        MetadataLeader,
        DeletingBroker,
    }

    // No worker runs, so a queue that has acknowledged any job must survive, with that job.
    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(Victim.None)]
    [InlineData(Victim.PartitionLeader)]
    [InlineData(Victim.MetadataLeader)]
    [InlineData(Victim.DeletingBroker)]
    public void Producers_that_race_a_deletion_through_a_failover_lose_no_accepted_job(Victim victim)
    {
        bool[] deleted = [.. Enumerable.Range(1, 36).Select(seed => Race(seed, victim))];
        Assert.Contains(true, deleted);
        Assert.Contains(false, deleted);
    }

    [Fact]
    public void A_fence_binds_a_new_leader_that_has_not_heard_of_the_deletion()
    {
        using var world = new RoutedWorld();
        Destination queue = Create(world, partitions: 1);
        (BrokerId leader, BrokerId follower) = (world.LeaderOf(queue), world.FollowersOf(queue).Item1);
        long unknown = world.World.Metadata.Last + 1000;
        var states = world.World.Seat(follower).Node!.Services!.ShareStates!;
        var fenced = world.Run(follower, async () =>
            await states.RunAsync(Caller, "", [new(queue.Id, 0)], new StateOperation.Fence(unknown)));
        Assert.Equal(ErrorCode.None, fenced[0].Error);

        world.World.Seat(leader).Kill();
        AssertRefused();
        Assert.NotEqual(leader, world.LeaderOf(queue));

        // A controlled shutdown writes the fence into the checkpoint.
        foreach (var seat in world.World.Seats.Where(seat => seat.IsUp))
            seat.Stop();
        world.Until(() => world.World.Seats.All(seat => !seat.IsUp));
        Restart(world);
        AssertRefused();

        void AssertRefused() => Assert.Contains(
            "being deleted",
            world.Run(follower, () => world.Open(follower).ProduceAsync(queue, Records("late")))[0].Error?.Message);
    }

    [Fact]
    public void Only_a_retry_accepts_that_the_queue_is_gone()
    {
        using var world = new RoutedWorld();
        BrokerId broker = world.LeaderOf(Create(world, partitions: 1));
        Assert.True(Delete(isRetry: false));
        Assert.True(Delete(isRetry: true));
        Assert.Equal(ErrorCode.GroupIdNotFound, Assert.Throws<AdminException>(() => Delete(isRetry: false)).Code);

        bool Delete(bool isRetry) =>
            world.Finish(world.Start(broker, QueueOperations.Delete, new(Name, IsRetry: isRetry))).WasQueue;
    }

    private static Destination Create(RoutedWorld world, int partitions)
    {
        Destination queue = world.Create(Name, partitions);
        world.Finish(world.Start(world.LeaderOf(queue), QueueOperations.Create, new(Name, ReplicationFactor: 3)));
        world.World.RunFor(TimeSpan.FromSeconds(2));
        return queue;
    }

    private static void Restart(RoutedWorld world) => world.Until(() =>
    {
        foreach (var seat in world.World.Seats.Where(seat => !seat.IsUp))
            seat.Start();
        return world.World.AllReady();
    });

    /// <summary>Returns whether the queue was deleted.</summary>
    private static bool Race(int seed, Victim victim)
    {
        using var world = new RoutedWorld(seed);
        var (random, metadata) = (new Random(seed), world.World.Metadata);
        Destination queue = Create(world, partitions: 2);
        (BrokerId deleter, BrokerId other) = world.FollowersOf(queue);
        BrokerId killed = victim switch
        {
            Victim.PartitionLeader => world.LeaderOf(queue),
            Victim.MetadataLeader => metadata.Leadership.Leader,
            Victim.DeletingBroker => deleter,
            _ => BrokerId.None,
        };
        BrokerId[] survivors = [.. world.World.Seats.Select(seat => seat.Id).Except([killed])];

        // A lagging leader commits its fence after the first job, so the deletion can only win without one.
        BrokerId[] slow = seed > 24 ? [] : [other, world.LeaderOf(queue)];
        foreach (BrokerId lagging in slow.Except([metadata.Leadership.Leader]))
            metadata.Slow(lagging);

        // In most seeds, the first job is sent after the first check has found the queue empty.
        Task deletion = world.Start(deleter, QueueOperations.Delete, new(Name));
        world.Until(() => seed % 3 == 0 || !metadata.Image.QueueDeletions.IsEmpty);
        int firstMs = random.Next(seed % 3 == 2 ? 120 : 30);
        Task<string?>[] sends = [.. Enumerable.Range(0, 12).Select(index =>
            SendAsync(world, survivors[index % survivors.Length], queue, index, firstMs + (10 * index * index)))];
        world.World.RunFor(TimeSpan.FromMilliseconds(random.Next(150)));
        if (killed != BrokerId.None)
            world.World.Seat(killed).Kill();

        // The killed broker stays down until the others have finished or rolled back.
        world.Until(() => sends.All(send => send.IsCompleted) && (killed == deleter || deletion.IsCompleted)
            && metadata.Image.QueueDeletions.IsEmpty);
        metadata.Mend();
        string[] accepted = [.. sends.Select(world.Finish).OfType<string>()];
        bool isDeleted = metadata.Image.FindTopic(Name) is null;
        Assert.Equal(isDeleted, metadata.Image.FindTopic($"{Name}.dlq") is null);
        Assert.Equal(isDeleted, metadata.Image.ConfigsOfGroup(Name).IsEmpty);
        if (isDeleted)
        {
            Assert.True(accepted.Length == 0, $"Seed {seed} lost the jobs {string.Join(", ", accepted)}.");
            return true;
        }

        Assert.False(deletion.IsCompletedSuccessfully);
        Assert.Equal(sends.Length, accepted.Length);
        Assert.Equal(accepted.Order(), world.ReadAll(survivors[0], queue).Select(ValueOf).Order());
        return false;
    }

    /// <summary>Returns the job if it was acknowledged.</summary>
    private static Task<string?> SendAsync(RoutedWorld world, BrokerId broker, Destination queue, int job, int atMs) =>
        world.Start(broker, async () =>
        {
            await world.DelayAsync(broker, atMs);
            OutgoingRecord record = Records($"{job}")[0] with { Partition = job / 2 % queue.Partitions };
            return (await world.Open(broker).ProduceAsync(queue, [record]))[0].Error is null ? $"{job}" : null;
        });
}
