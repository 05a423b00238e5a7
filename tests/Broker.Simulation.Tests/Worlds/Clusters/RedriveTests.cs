using Broker.Model;
using Broker.Protocol.Admin;
using Broker.Server.Routing;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class RedriveFailoverTests
{
    [Fact]
    public void A_step_that_is_repeated_on_another_broker_copies_and_counts_each_dead_letter_once()
    {
        bool[] interrupted = [.. Enumerable.Range(1, 16).Select(Redrive)];
        Assert.Contains(true, interrupted);
        Assert.Contains(false, interrupted);
    }

    /// <summary>Returns whether the broker died during the step, rather than before sending its response.</summary>
    private static bool Redrive(int seed)
    {
        using var world = new RoutedWorld(seed);
        Destination letters = world.Create("jobs.dlq", isQueue: false);
        (Destination queue, Destination target) = (world.Create("jobs"), world.Create("again", 2, isQueue: false));
        (BrokerId first, BrokerId second) = world.FollowersOf(queue);
        world.Produce(first, queue, "a", "b", "c", "d");
        world.Run(first, async () =>
        {
            using ICallerSession worker = world.Open(first);
            FetchResult jobs = await worker.ReceiveAsync(queue, "jobs", new(4, Caller.Timeout), CancellationToken.None);
            return await worker.AcknowledgeAsync("jobs", Receipts(jobs), Settlement.Reject);
        });
        world.World.RunFor(TimeSpan.FromSeconds(2));
        Assert.Equal(4, world.ReadAll(first, letters).Count);

        // A first redrive creates the transaction log, so that the kill hits the copying.
        RedriveStepRequest request = new("jobs", TargetTopic: target.Name);
        Step(first, request with { MaxRecords = 1, Cursor = Step(first, request).Cursor });
        request = request with { Cursor = Step(first, request).Cursor };
        Task step = world.Start(first, QueueOperations.Redrive, request);
        bool isDone = world.World.RunUntil(TimeSpan.FromMilliseconds(3 * seed * seed), () => step.IsCompleted);
        world.World.Seat(first).Kill();

        Assert.Equal(new RedriveResponse(letters.Name, 3, 0, IsComplete: true), Step(second, request));
        world.World.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal(["a", "b", "c", "d"], world.ReadAll(second, target).Select(ValueOf).Order());
        return !isDone;

        RedriveResponse Step(BrokerId broker, RedriveStepRequest next) =>
            world.Finish(world.Start(broker, QueueOperations.Redrive, next));
    }
}
