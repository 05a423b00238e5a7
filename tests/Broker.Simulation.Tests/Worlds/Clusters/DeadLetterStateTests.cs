using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Queues;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Services;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class DeadLetterStateTests : IDisposable
{
    private readonly QueueWorld _world = new();
    private readonly Destination _letters;

    public DeadLetterStateTests()
    {
        _world.Send("a", "b", "c", "d");
        Brokers.Work(Entry, _world.Queue, Settlement.Reject);
        _letters = _world.Resolve("jobs.dlq");
    }

    private RoutedWorld Brokers => _world.Brokers;

    private BrokerId Entry => _world.Entry;

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_failed_dead_letter_keeps_waiting_and_accepted_ones_stay_handled(bool exhausts)
    {
        ICallerSession session = _world.Open(LockLifetime.Timed);
        Receipt[] held = Receipts(Receive(session));
        Settle(session, Settlement.Accept, held[0], held[2]);
        Settle(session, exhausts ? Settlement.Release : Settlement.Reject, held[1], held[3]);
        for (int deliveries = 1; exhausts && deliveries < 5;)
        {
            FetchResult again = Receive(session, seconds: 20);
            Settle(session, Settlement.Release, Receipts(again));
            deliveries = again.Records[^1] is { Offset: 3 } last ? last.DeliveryCount : deliveries;
        }

        _world.Wait(20);
        RestartAll();
        Assert.Empty(Values(Receive(_world.Open())));
        AssertWaiting(2);
        Assert.Equal("b d", Redrive());
        AssertWaiting(0);
    }

    [Fact]
    public void Redriven_dead_letters_are_not_received_even_after_the_group_is_deleted()
    {
        Assert.Equal("a", Redrive(limit: 1));
        Assert.Equal("c", RedriveRecord(2));
        RestartAll();
        AssertWaiting(2);

        for (int round = 0; round < 2; round++)
        {
            Assert.Equal(["b", "d"], Brokers.Work(Entry, _letters, Settlement.Accept));
            Assert.Equal(0, Count());
            _world.Wait(60);
            Run(QueueOperations.Delete, new DeleteQueueRequest(_letters.Name));
        }

        AssertWaiting(2);
        Assert.Equal("b d", Redrive());
    }

    [Fact]
    public void A_redrive_takes_the_dead_letters_that_a_receiver_holds()
    {
        ICallerSession session = _world.Open(LockLifetime.Timed);
        Receipt[] held = Receipts(Receive(session));
        Settle(session, Settlement.Accept, held[1]);
        Assert.Equal("a c d", Redrive());

        RouteError? late =
            Brokers.Run(Entry, () => session.SettleAsync(_letters.Name, [held[0]], Settlement.Release))[0];
        Assert.Equal(ErrorCode.InvalidRecordState, late?.Code);
        Assert.Empty(Values(Receive(session, seconds: 5)));
    }

    [Fact]
    public void A_purge_discards_every_waiting_dead_letter_and_no_redriven_one()
    {
        Assert.Equal("a", Redrive(limit: 1));
        ICallerSession session = _world.Open(LockLifetime.Timed);
        Settle(session, Settlement.Reject, Receipts(Receive(session, count: 1)));
        _world.Wait(5);
        Assert.Equal(new(3), Run(QueueOperations.Purge, new PurgeJobsRequest(_letters.Name)));
        AssertWaiting(0);
    }

    [Fact]
    public void A_reset_of_the_redrive_group_skips_or_repeats_all_but_the_handled_ones()
    {
        ICallerSession session = _world.Open(LockLifetime.Timed);
        Settle(session, Settlement.Accept, Receipts(Receive(session))[1]);
        Assert.Equal("c", RedriveRecord(2));
        Reset(1);
        AssertWaiting(1);
        Assert.Equal("d", Redrive());

        Reset(0);
        AssertWaiting(3);
        Assert.Equal("a c d", Redrive());

        void Reset(long offset)
        {
            var router = (Router)Brokers.World.Seat(Entry).Node!.Host!.Router;
            Brokers.Run(Entry, async () =>
            {
                await new GroupRequests(router.Requests, router.Leaders).CommitAsync(
                    Caller, "jobs.redrive", _letters.Name, [new ReadPosition(0, offset)], _letters.Id);
                return true;
            });
        }
    }

    [Fact]
    public void A_single_redrive_skips_a_finished_dead_letter()
    {
        Assert.Equal("a", Redrive(limit: 1));
        ICallerSession session = _world.Open(LockLifetime.Timed);
        Settle(session, Settlement.Accept, Receipts(Receive(session, count: 1)));

        Assert.Equal([1, 1, 0, 1], Array.ConvertAll<long, long>([0, 1, 2, 2], offset =>
            Run(QueueOperations.RedriveRecord, Letter(offset)).Skipped));
        Assert.Equal("c", _world.Drain(seconds: 1));
    }

    [Fact]
    public void A_single_redrive_skips_a_dead_letter_that_the_workers_of_a_dead_letter_queue_have_finished()
    {
        Run(QueueOperations.Create, new CreateQueueRequest(_letters.Name, ConvertTopic: true));
        ICallerSession session = _world.Open(LockLifetime.Timed);
        Receipt[] held = Receipts(Receive(session));
        Settle(session, Settlement.Accept, held[1], held[3]);

        Assert.Equal(["", "", "c"], Array.ConvertAll<long, string>([1, 3, 2], RedriveRecord));
    }

    [Fact]
    public void Concurrent_single_redrives_through_all_brokers_copy_a_waiting_dead_letter_once()
    {
        Task<RedriveResponse>[] calls =
        [
            .. from seat in Brokers.World.Seats
               from _ in Enumerable.Range(0, 8)
               select Brokers.Start(seat.Id, QueueOperations.RedriveRecord, Letter(1)),
        ];

        Assert.Equal(1, calls.Sum(call => Brokers.Finish(call).Redriven));
        Assert.Equal("b", _world.Drain(seconds: 1));
        Assert.Equal("a c d", Redrive());
    }

    [Fact]
    public void A_single_redrive_at_any_point_of_a_whole_one_adds_no_copy()
    {
        Assert.Equal("a b c d", Redrive());
        List<long> singleCopies = [];
        for (int events = 0, offset = 4; singleCopies is not [.., 0, 0, 0, 0, 0]; events += 10, offset++)
        {
            _world.Send("e");
            Brokers.Work(Entry, _world.Queue, Settlement.Reject);
            RedriveStepRequest step = new("jobs", Cursor: Run(QueueOperations.Redrive, new("jobs")).Cursor);
            Task<RedriveResponse> whole = Brokers.Start(Entry, QueueOperations.Redrive, step);
            int left = events;
            Brokers.Until(() => left-- <= 0);
            singleCopies.Add(Run(QueueOperations.RedriveRecord, Letter(offset)).Redriven);

            Assert.Equal(1, singleCopies[^1] + Brokers.Finish(whole).Redriven);
            Assert.Equal("e", _world.Drain(seconds: 1));
        }

        Assert.Contains(1, singleCopies);
    }

    [Fact]
    public void A_lease_that_is_never_released_delays_redrives_only_until_it_expires()
    {
        LetterRequest lease = new(LetterAction.Lease, [new(1, 2)], Guid.AllBitsSet);
        Brokers.Run(Entry, () => Brokers.World.Seat(Entry).Node!.Services!.ShareStates!.RunAsync(
            Caller, "", [new(_letters.Id, 0)], new StateOperation.Letters(lease)));

        RedriveStepRequest step = new("jobs", Cursor: Run(QueueOperations.Redrive, new("jobs")).Cursor);
        Assert.Equal(step.Cursor, Run(QueueOperations.Redrive, step).Cursor);
        var refusal = Assert.Throws<AdminException>(() => Run(QueueOperations.RedriveRecord, Letter(1)));
        Assert.Equal(ErrorCode.ConcurrentTransactions, refusal.Code);
        Assert.Equal(1, Run(QueueOperations.RedriveRecord, Letter(1) with { DryRun = true }).Redriven);
        Assert.Equal(1, Run(QueueOperations.RedriveRecord, Letter(2)).Redriven);
        Assert.Equal("c", _world.Drain(seconds: 1));
        Assert.Equal("a b d", Redrive());
    }

    [Fact]
    public void A_transaction_delays_the_redrive_and_its_last_abort_leaves_the_dead_letter_waiting()
    {
        ICallerSession session = _world.Open(LockLifetime.Timed);
        Settle(session, Settlement.Accept, Receipts(Receive(session, count: 3)));
        var router = (Router)Brokers.World.Seat(Entry).Node!.Host!.Router;
        for (int delivery = 1; delivery <= 5; delivery++)
        {
            Receipt[] held = Receipts(Receive(session, seconds: 20));
            ICallerTransaction transaction =
                Brokers.Run(Entry, () => router.BeginTransactionAsync(Caller, "t", TimeSpan.FromMinutes(1))).Value!;
            Assert.Null(Brokers.Run(Entry, () => transaction.SettleAsync(_letters.Name, held, Settlement.Accept)));
            if (delivery == 1)
                Assert.Equal(ErrorCode.InvalidRecordState, Assert.Throws<AdminException>(() => Redrive()).Code);
            Assert.Null(Brokers.Run(Entry, () => transaction.EndAsync(commit: false)));
        }

        Assert.Empty(Values(Receive(session, seconds: 20)));
        AssertWaiting(1);
        Assert.Equal("d", Redrive());
    }

    private static RedriveRecordRequest Letter(long offset) => new("jobs", 0, offset);

    /// <summary>The description, a dry run and the deletion check must agree.</summary>
    private void AssertWaiting(int expected)
    {
        Assert.Equal(expected, Count());
        RedriveStepRequest dryRun = new("jobs", DryRun: true);
        Assert.Equal(expected, RunToEnd(dryRun).Redriven);
        _world.Wait(60);
        DeleteQueueRequest delete = new("jobs");
        if (expected == 0)
        {
            Assert.Null(Run(QueueOperations.Delete, delete).KeptTopic);
            return;
        }

        var refusal = Assert.Throws<AdminException>(() => Run(QueueOperations.Delete, delete));
        Assert.Contains($" {expected} dead letter", refusal.Message, StringComparison.Ordinal);
    }

    private long? Count() => Run(QueueOperations.DescribeUsage, new QueueUsageRequest("jobs")).DeadLetters;

    /// <summary>Returns the jobs that have arrived in the queue, and finishes them.</summary>
    private string Redrive(long? limit = null)
    {
        long redriven = RunToEnd(new("jobs", MaxRecords: limit)).Redriven;
        string jobs = _world.Drain(seconds: 1);
        Assert.Equal(redriven, jobs.Count(char.IsLetter));
        return jobs;
    }

    private string RedriveRecord(long offset)
    {
        Run(QueueOperations.RedriveRecord, Letter(offset));
        return _world.Drain(seconds: 1);
    }

    private RedriveResponse RunToEnd(RedriveStepRequest request)
    {
        RedriveResponse? step = null;
        while (step is not { Cursor: null })
            step = Run(QueueOperations.Redrive, request with { Cursor = step?.Cursor });
        return step;
    }

    private TOut Run<TIn, TOut>(AdminOperation<TIn, TOut> operation, TIn request)
        where TIn : class
        where TOut : class => Brokers.Finish(Brokers.Start(Entry, operation, request));

    private FetchResult Receive(ICallerSession session, int count = 4, int seconds = 2) => Brokers.Run(
        Entry, () => session.ReceiveAsync(_letters, _letters.Name, new(count, TimeSpan.FromSeconds(seconds)), default));

    private void Settle(ICallerSession session, Settlement outcome, params Receipt[] receipts) =>
        Assert.All(Brokers.Run(Entry, () => session.SettleAsync(_letters.Name, receipts, outcome)), Assert.Null);

    private void RestartAll()
    {
        foreach (var seat in Brokers.World.Seats)
        {
            seat.Kill();
            seat.Start();
        }

        Brokers.Until(Brokers.World.AllReady);
        _world.Wait(10);
    }
}
