using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Records;
using Broker.Server.Routing;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Situations in which a queue could give up, repeat or refuse jobs without need.</summary>
public sealed class QueueLossTests
{
    private const string Limit = "broker.backlog.max.bytes=200000";

    private static readonly string Large = new('x', 20_000);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Only_the_job_that_crashes_a_prefetching_session_is_given_up(int partitions)
    {
        using var world = new QueueWorld(partitions);
        world.Send(Enumerable.Range(0, 20).Select(i => i == 7 ? "poison" : $"{i}"));
        (ICallerSession session, int crashes, int accepted) = (world.Open(), 0, 0);
        while (world.Receive(session, seconds: 2).Records.ToList() is [_, ..] held)
        {
            while (world.Receive(session).Records is [_, ..] more)
                held.AddRange(more);
            if (held.Select(ValueOf).Contains("poison"))
            {
                world.Brokers.Do(world.Entry, session.Dispose);
                (session, crashes) = (world.Open(), crashes + 1);
                continue;
            }

            world.Settle(session, Settlement.Accept, [.. held.Select(job => job.Receipt)]);
            accepted += held.Count;
        }

        Assert.Equal((5, 19, "poison"), (crashes, accepted, ValueOf(Assert.Single(world.DeadLetters()))));
    }

    [Fact]
    public void Locks_move_with_a_planned_change_of_leader()
    {
        using var world = new QueueWorld();
        world.Send("a", "b", "c", "d");
        (ICallerSession session, ICallerSession timed) = (world.Open(), world.Open(LockLifetime.Timed));
        (FetchResult held, FetchResult leased) = (world.Receive(session, 2), world.Receive(timed, 1));

        world.EndLeader(isPlanned: true);
        world.Wait(10);

        Assert.Equal([("d", 1)], Deliveries(world.Receive(world.Open())));
        world.Settle(timed, Settlement.Accept, Receipts(leased));
        world.Settle(session, Settlement.Accept, Receipts(held)[0]);
        world.Brokers.Do(world.Entry, session.Dispose);
        Assert.Equal([("b", 2)], Deliveries(world.Receive(world.Open(), seconds: 1)));
    }

    [Fact]
    public void A_moved_lock_lapses_if_its_session_is_gone()
    {
        using var world = new QueueWorld();
        world.Send("a");
        ICallerSession local = world.Brokers.Open(world.Brokers.LeaderOf(world.Queue));
        Assert.Single(Values(world.Brokers.Run(
            world.Brokers.LeaderOf(world.Queue),
            () => local.ReceiveAsync(world.Queue, "jobs", new(1, TimeSpan.Zero), CancellationToken.None))));
        world.EndLeader(isPlanned: true);
        Assert.Equal([("a", 2)], Deliveries(world.Receive(world.Open(), seconds: 10)));
    }

    [Fact]
    public void After_a_crash_the_possible_repeats_are_marked_and_not_counted()
    {
        using var world = new QueueWorld(1, "share.delivery.count.limit=2");
        world.Send("a", "b");
        world.Receive(world.Open(), 1);
        world.EndLeader(isPlanned: false);

        ICallerSession next = world.Open(LockLifetime.Timed);
        FetchResult page = world.Receive(next);
        Assert.Equal([("a", 2), ("b", 1)], Deliveries(page));
        world.Settle(next, Settlement.Release, Receipts(page));
        Assert.Equal("a b", world.Drain(seconds: 2));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Health_reports_a_job_that_is_always_returned_but_not_a_prefetch_that_advances(bool loops)
    {
        using var world = new QueueWorld();
        world.Send(Enumerable.Repeat("job", 20).Prepend("later broker-delay-ms=3600000"));
        for (int round = 0; round < 12; round++)
        {
            world.Wait(6);
            ICallerSession session = world.Open();
            Receipt[] jobs = Receipts(world.Receive(session));
            world.Settle(session, Settlement.Accept, loops ? jobs[^1] : jobs[0]);
            world.Settle(session, Settlement.Return, loops ? jobs[..^1] : jobs[1..]);
        }

        Assert.Equal(loops, world.Warns("queue_looping"));
        world.Drain();
        Assert.False(world.Warns("queue_looping"));
    }

    [Fact]
    public void An_interrupted_delivery_is_marked_and_a_returned_one_is_not()
    {
        using var world = new QueueWorld(1, "share.delivery.count.limit=1");
        world.Send("a", "b");
        ICallerSession session = world.Open();
        Receipt[] jobs = Receipts(world.Receive(session));
        world.Settle(session, Settlement.Interrupt, jobs[0]);
        world.Settle(session, Settlement.Return, jobs[1]);
        world.EndLeader(isPlanned: true);
        Assert.Equal([("a", 2), ("b", 1)], Deliveries(world.Receive(session)));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("JMSCorrelationID = 'x'")]
    public void Transaction_markers_and_aborted_records_are_not_unfinished_jobs(string? selector)
    {
        using var world = new QueueWorld();
        ICallerSession session = world.Open();
        OutgoingRecord job = Records("a")[0] with { Headers = [new(QueueHeaders.CorrelationId, "x"u8.ToArray())] };
        Assert.All([true, false], commits => Assert.Null(world.Brokers.Run(world.Entry, async () =>
        {
            ICallerTransaction transaction = (await session.BeginTransactionAsync(TimeSpan.FromMinutes(1))).Value!;
            await transaction.ProduceAsync(world.Queue, [job]);
            return await transaction.EndAsync(commits);
        })));
        world.Wait(1);
        world.Settle(session, Settlement.Accept, Receipts(world.Receive(session, 1, selector: selector)));

        // This throws if the queue is not empty.
        world.Brokers.Finish(world.Brokers.Start(world.Entry, QueueOperations.Delete, new DeleteQueueRequest("jobs")));
    }

    [Fact]
    public void Jobs_expire_in_a_queue_that_never_had_a_consumer()
    {
        using var world = new QueueWorld(1, Limit);
        world.Send("kept");
        int stored = Enumerable.Range(0, 20).Count(_ => world.TrySend($"{Large} broker-ttl-ms=5000") is null);
        Assert.InRange(stored, 1, 11);
        world.Wait(8);
        world.Send("new");
        Assert.Equal((stored, "kept new"), (world.DeadLetters().Count, world.Drain()));
    }

    [Fact]
    public void Only_unfinished_jobs_count_toward_the_size_limit()
    {
        using var world = new QueueWorld(1, Limit);
        world.Send("later broker-delay-ms=3600000");
        for (int round = 0; round < 8; round++)
        {
            world.Send(Enumerable.Repeat(Large, 4));
            world.Drain();
        }

        world.EndLeader(isPlanned: false);
        world.Send(Enumerable.Repeat(Large, 11));
        Assert.Equal(ErrorCode.PolicyViolation, world.TrySend("more")?.Code);
    }

    [Fact]
    public void A_pending_dead_letter_keeps_the_workers_error_through_a_failover()
    {
        using var world = new QueueWorld(1, "share.delivery.count.limit=1");
        var topics = world.Brokers.World.Seat(world.Entry).Node!.Services!.TopicService;
        world.Brokers.Run(world.Entry, () => topics.DeleteAsync(Caller, ["jobs.dlq"]));
        world.Send("a", "b", "c");
        ICallerSession session = world.Open();
        Receipt[] jobs = Receipts(world.Receive(session));
        world.Settle(session, Settlement.Reject, jobs[0] with { Error = new('€', 999) }, jobs[1]);
        world.Settle(session, Settlement.Release, jobs[2] with { Error = "timeout" });

        var old = world.Brokers.World.Seat(world.Brokers.LeaderOf(world.Queue));
        world.EndLeader(isPlanned: false);
        old.Start();
        world.Brokers.Until(world.Brokers.World.AllReady);
        world.Brokers.Create("jobs.dlq", isQueue: false);
        world.Wait(4);

        Assert.Equal(
            [new('€', 170), null, "timeout"],
            world.DeadLetters().Select(letter => QueueWorld.HeaderOf(letter, QueueHeaders.DeadLetterError)));
    }

    private static (string, int)[] Deliveries(FetchResult page) =>
        [.. page.Records.Select(job => (ValueOf(job), job.DeliveryCount))];
}
