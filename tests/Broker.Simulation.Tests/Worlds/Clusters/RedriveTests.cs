using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Queues.Admin;
using Broker.Server.Routing;
using Broker.Server.Services.Configs;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class RedriveTests
{
    [Fact]
    public void A_step_that_is_repeated_on_another_broker_copies_and_counts_each_dead_letter_once()
    {
        bool[] interrupted = [.. Enumerable.Range(1, 16).Select(Redrive)];
        Assert.Contains(true, interrupted);
        Assert.Contains(false, interrupted);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_full_queue_with_full_dead_letters_recovers_but_keeps_skipped_records(bool skips, bool receives)
    {
        using var world = new RoutedWorld();
        (Destination letters, Destination queue) = (world.Create("jobs.dlq", isQueue: false), world.Create("jobs"));
        BrokerId broker = world.FollowersOf(queue).Item1;
        if (skips)
            world.Produce(broker, letters, "foreign");
        FailAndFill("a", letters);
        FailAndFill("b", queue);
        Assert.Equal(
            ErrorCode.PolicyViolation,
            world.Run(broker, () => world.Open(broker).ProduceAsync(queue, Records("c")))[0].Error?.Code);

        if (receives)
            Assert.Equal(["a"], world.Work(broker, letters, Settlement.Accept));
        Assert.Equal(skips, RedriveAll().IsComplete);
        Assert.Equal(receives ? [] : (string[])["a"], world.Work(broker, queue, Settlement.Accept));
        Assert.Equal(skips ? ["foreign", "a"] : ["b"], world.ReadAll(broker, letters).Select(ValueOf).ToArray());
        if (skips)
            return;

        // The topic blocks nothing now, so it keeps its records.
        Assert.True(RedriveAll().IsComplete);
        Assert.Equal(["b"], world.Work(broker, queue, Settlement.Accept));
        Assert.Single(world.ReadAll(broker, letters));
        world.Produce(broker, queue, "c");

        void FailAndFill(string job, Destination topic)
        {
            world.Produce(broker, queue, job);
            world.Work(broker, queue, Settlement.Reject);
            ConfigResource limit = new(
                ConfigResource.Topic, topic.Name, false, [new(QueueConfigs.MaxBacklogBytes, ConfigOperation.Set, "1")]);
            var configs = world.World.Seat(broker).Node!.Services!.ConfigAlteration;
            world.Run(broker, () => configs.AlterAsync(Caller, [limit], validateOnly: false));
            world.World.RunFor(TimeSpan.FromSeconds(5));
        }

        RedriveResponse RedriveAll()
        {
            RedriveResponse? step = null;
            while (step is not { Cursor: null })
                step = world.Finish(world.Start(broker, QueueOperations.Redrive, new("jobs", Cursor: step?.Cursor)));
            return step;
        }
    }

    [Theory]
    [InlineData("", 0, 1, 2)]
    [InlineData("a c", 1)]
    public void Accepted_dead_letters_are_not_redriven_and_do_not_prevent_deletion(string left, params int[] accepted)
    {
        using var world = new QueueWorld();
        (RoutedWorld brokers, BrokerId entry, ICallerSession session) = (world.Brokers, world.Entry, world.Open());
        world.Send("a", "b", "c");
        brokers.Work(entry, world.Queue, Settlement.Reject);
        Destination letters = world.Resolve("jobs.dlq");
        Receipt[] held = Receipts(
            brokers.Run(entry, () => session.ReceiveAsync(letters, letters.Name, new(3, Caller.Timeout), default)));
        Receipt[] done = [.. accepted.Select(index => held[index])];
        brokers.Run(entry, () => session.SettleAsync(letters.Name, done, Settlement.Accept));
        foreach (var seat in brokers.World.Seats)
        {
            seat.Kill();
            seat.Start();
        }

        brokers.Until(brokers.World.AllReady);
        session = world.Open();

        RedriveStepRequest request = new("jobs", DryRun: left == "");
        request = request with { Cursor = Step().Cursor };
        Assert.Equal(new(letters.Name, 3 - done.Length, 0, IsComplete: true), Step());
        Assert.Equal(left, world.Drain(seconds: 1));

        brokers.Finish(brokers.Start(entry, QueueOperations.Delete, new DeleteQueueRequest("jobs")));
        Assert.Equal(
            ErrorCode.GroupIdNotFound, brokers.Run(entry, () => session.FindSubscriptionAsync("jobs.dlq")).Error?.Code);

        RedriveResponse Step() => brokers.Finish(brokers.Start(entry, QueueOperations.Redrive, request));
    }

    [Fact]
    public void A_dead_letter_that_its_receiver_gives_up_is_still_redriven()
    {
        using var world = new QueueWorld();
        (RoutedWorld brokers, BrokerId entry) = (world.Brokers, world.Entry);
        world.Send("a");
        brokers.Work(entry, world.Queue, Settlement.Reject);
        Assert.Equal(["a"], brokers.Work(entry, world.Resolve("jobs.dlq"), Settlement.Reject));
        foreach (var seat in brokers.World.Seats)
        {
            seat.Kill();
            seat.Start();
        }

        brokers.Until(brokers.World.AllReady);

        Assert.Equal(1, Step(Step(null).Cursor).Redriven);

        RedriveResponse Step(string? cursor) => brokers.Finish(
            brokers.Start(entry, QueueOperations.Redrive, new RedriveStepRequest("jobs") { Cursor = cursor }));
    }

    [Fact]
    public void Records_that_an_operator_skipped_do_not_count_as_copied() =>
        Assert.Equal(7, TopicCursor.CopiedFrom((7, "")));

    /// <summary>Returns whether the broker died during the step, rather than before sending its response.</summary>
    private static bool Redrive(int seed)
    {
        using var world = new RoutedWorld(seed);
        Destination letters = world.Create("jobs.dlq", isQueue: false);
        (Destination queue, Destination target) = (world.Create("jobs"), world.Create("again", 2, isQueue: false));
        (BrokerId first, BrokerId second) = world.FollowersOf(queue);
        world.Produce(first, queue, "a", "b", "c", "d");
        world.Work(first, queue, Settlement.Reject);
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
