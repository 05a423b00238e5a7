using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Routing;
using Broker.Server.Services.Configs;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

public sealed class RoutingTests
{
    private static readonly FetchOptions Now = new(1000, TimeSpan.Zero);
    private static readonly FetchOptions Waits = new(1000, TimeSpan.FromSeconds(60));

    private static CancellationToken Never => CancellationToken.None;

    [Fact]
    public void Faults_neither_duplicate_nor_reorder_writes_and_no_accepted_job_returns() =>
        Searches.Run(3, seed =>
        {
            using var world = new RoutedWorld(seed);
            Destination queue = world.Create("jobs", partitions: 2);
            (BrokerId entry, BrokerId other) = world.FollowersOf(queue);
            bool isOver = false;
            HashSet<string> received = [], accepted = [];
            Task<ProduceResult[]> writing = world.Start(entry, () => WriteAsync(world, entry, queue, () => isOver));
            ICallerSession worker = world.Open(entry);
            Task<bool> working = world.Start(entry, () => WorkAsync(worker, queue, received, accepted));

            world.InjectFaults(entry, [world.LeaderOf(queue), other], new Random(seed));
            isOver = true;
            ProduceResult[] results = world.Finish(writing);
            Assert.All(results, result => Assert.Null(result.Error));
            world.Until(() => received.Count == results.Length || working.IsCompleted);
            world.Do(entry, worker.Dispose);
            Assert.True(world.Finish(working));

            // Offsets that are dense and in the order of the calls leave no place for a duplicate.
            Assert.Equal(Enumerable.Range(0, results.Length).Select(i => i / 2L), results.Select(each => each.Offset));
            Assert.InRange(accepted.Count, results.Length / 2, results.Length);
            ReadPosition[] ends =
                world.Run(other, () => world.Open(other).FindOffsetsAsync(queue, ReadPosition.Latest)).Value!;
            Assert.Equal(results.Length, ends.Sum(end => end.Offset));
        });

    [Fact]
    public void Locks_last_until_their_session_or_its_broker_ends()
    {
        using var world = new RoutedWorld();
        Destination queue = world.Create("jobs");
        (BrokerId one, BrokerId other) = world.FollowersOf(queue);
        BrokerId leader = world.LeaderOf(queue);
        world.Produce(one, queue, "a");
        (ICallerSession first, ICallerSession second) = (world.Open(one), world.Open(other));
        Assert.Equal(["a"], Values(world.Run(one, () => first.ReceiveAsync(queue, "jobs", Waits, Never))));

        Task<FetchResult> waiting = world.Start(other, () => second.ReceiveAsync(queue, "jobs", Waits, Never));
        world.World.RunFor(TimeSpan.FromSeconds(40));
        Assert.False(waiting.IsCompleted);
        world.Do(one, first.Dispose);
        Assert.Equal(2, Assert.Single(world.Finish(waiting).Records).DeliveryCount);

        world.World.Seat(other).PowerOff();
        FetchResult third = world.Run(leader, () => world.Open(leader).ReceiveAsync(queue, "jobs", Waits, Never));
        Assert.Equal(3, Assert.Single(third.Records).DeliveryCount);
    }

    [Fact]
    public void Idle_workers_share_the_jobs_and_a_cancelled_wait_takes_none()
    {
        using var world = new RoutedWorld();
        Destination queue = world.Create("jobs", partitions: 3);
        (BrokerId one, BrokerId other) = world.FollowersOf(queue);
        using var stop = new CancellationTokenSource();
        FetchOptions single = Waits with { MaxRecords = 1 };
        Task<FetchResult>[] workers = [.. Enumerable.Range(0, 200).Select(
            _ => world.Start(one, () => world.Open(one).ReceiveAsync(queue, "jobs", single, stop.Token)))];
        world.World.RunFor(TimeSpan.FromSeconds(1));

        string[] jobs = [.. Enumerable.Range(10, 60).Select(i => $"{i}")];
        OutgoingRecord[] spread = [.. Records(jobs).Select((record, i) => record with { Partition = i % 3 })];
        world.Run(other, () => world.Open(other).ProduceAsync(queue, spread));
        world.Until(() => workers.Count(worker => worker.IsCompleted) == jobs.Length);
        world.Do(one, stop.Cancel);
        FetchResult[] results = [.. workers.Select(world.Finish)];

        Assert.Equal(jobs, results.SelectMany(Values).Order());
        Assert.All(results.SelectMany(result => result.Records), record => Assert.Equal(1, record.DeliveryCount));
        world.Produce(other, queue, "late");
        FetchResult late = world.Run(other, () => world.Open(other).ReceiveAsync(queue, "jobs", Waits, Never));
        Assert.Equal(1, Assert.Single(late.Records).DeliveryCount);
    }

    [Fact]
    public void A_large_prefetch_leaves_locks_for_others_and_a_lost_lock_fails_alone()
    {
        using var world = new RoutedWorld();
        Destination queue = world.Create("jobs");
        (BrokerId broker, _) = world.FollowersOf(queue);
        world.Produce(broker, queue, Enumerable.Repeat("job", 3000));
        ICallerSession[] sessions = [world.Open(broker), world.Open(broker), world.Open(broker)];
        FetchResult[] held =
            [.. sessions.Select(each => world.Run(broker, () => each.ReceiveAsync(queue, "jobs", Waits, Never)))];
        Assert.Equal([1000, 250, 187], held.Select(result => result.Records.Count));

        Receipt[] receipts = Receipts(held[0])[..3];
        world.Run(broker, () => sessions[0].SettleAsync("jobs", [receipts[1]], Settlement.Return));
        RouteError?[] errors =
            world.Run(broker, () => sessions[0].SettleAsync("jobs", receipts, Settlement.Accept));

        Assert.Equal([null, ErrorCode.InvalidRecordState, null], errors.Select(error => error?.Code));
        FetchResult browsed =
            world.Run(broker, () => sessions[1].BrowseAsync(queue, "jobs", [new(0, 0)], Now with { MaxRecords = 2 }));
        Assert.Equal([(1L, 0), (3L, 0)], browsed.Records.Select(record => (record.Offset, record.DeliveryCount)));
    }

    [Fact]
    public void An_invalid_record_fails_alone_and_a_deleted_topic_fails_at_once()
    {
        using var world = new RoutedWorld();
        Destination topic = world.Create("events", isQueue: false);
        (BrokerId broker, BrokerId other) = world.FollowersOf(topic);
        OutgoingRecord[] records = Records(Enumerable.Range(0, 9).Select(i => $"{i}"));
        records[4] = records[4] with { Headers = [new(QueueHeaders.Delay, "soon"u8.ToArray())] };
        ICallerSession session = world.Open(broker);

        ProduceResult[] results = world.Run(broker, () => session.ProduceAsync(topic, records));

        Assert.Equal([0, 1, 2, 3, -1, 4, 5, 6, 7], results.Select(result => result.Offset));
        Assert.True(results[4].Error is { Code: ErrorCode.InvalidRecord, MayHaveSucceeded: false });
        Assert.Equal("01235678", string.Concat(world.ReadAll(other, topic).Select(ValueOf)));
        Task<FetchResult> waiting = world.Start(broker, () => session.ReadAsync(topic, [new(0, 8)], Waits, Never));
        var topics = world.World.Seat(broker).Node!.Services!.TopicService;
        world.Run(broker, () => topics.DeleteAsync(Caller, ["events"]));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, world.Finish(waiting).Error?.Code);
        results = world.Run(broker, () => session.ProduceAsync(topic, records));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, results[0].Error?.Code);
    }

    [Fact]
    public void A_transaction_covers_writes_and_acknowledgements()
    {
        using var world = new RoutedWorld();
        (Destination queue, Destination done) = (world.Create("jobs"), world.Create("done", 2, isQueue: false));
        (BrokerId broker, BrokerId other) = world.FollowersOf(queue);
        world.Produce(other, queue, "job");
        foreach ((string end, int deliveries) in new[] { ("abort", 1), ("close", 2), ("commit", 3) })
        {
            Assert.Null(world.Run(broker, async () =>
            {
                using ICallerSession session = world.Open(broker);
                FetchResult job = await session.ReceiveAsync(queue, "jobs", Waits, Never);
                Assert.Equal(deliveries, Assert.Single(job.Records).DeliveryCount);
                ICallerTransaction transaction = (await session.BeginTransactionAsync(TimeSpan.FromMinutes(5))).Value!;
                Task<ProduceResult[]> writing = transaction.ProduceAsync(done, Records(end));
                Assert.Null(await transaction.SettleAsync("jobs", Receipts(job), Settlement.Accept));
                Assert.Null((await writing)[0].Error);
                return end == "close" ? null : await transaction.EndAsync(commit: end == "commit");
            }));
        }

        FetchOptions longer = Now with { Wait = TimeSpan.FromSeconds(10) };
        Assert.Empty(Values(world.Run(other, () => world.Open(other).ReceiveAsync(queue, "jobs", longer, Never))));
        Assert.Equal(["commit"], world.ReadAll(other, done).Select(ValueOf));
    }

    [Fact]
    public void A_subscription_starts_at_its_creation_and_can_be_deleted()
    {
        using var world = new RoutedWorld();
        Destination topic = world.Create("events", 3, isQueue: false);
        (BrokerId broker, BrokerId other) = world.FollowersOf(topic);
        ICallerSession session = world.Open(broker);
        world.Produce(other, topic, "before");

        Assert.Null(world.Run(broker, () => session.SubscribeAsync(topic, "audit")));
        world.Produce(other, topic, "after");
        Assert.Null(world.Run(broker, () => session.SubscribeAsync(topic, "audit")));

        FetchResult received = world.Run(broker, () => session.ReceiveAsync(topic, "audit", Waits, Never));
        Assert.Equal(("after", 1), (ValueOf(Assert.Single(received.Records)), received.Records[0].DeliveryCount));
        Assert.Equal(["events"], world.Run(broker, () => session.FindSubscriptionAsync("audit")).Value!);
        Assert.Null(world.Run(broker, () => session.UnsubscribeAsync("audit")));
        Assert.Equal(ErrorCode.GroupIdNotFound, world.Run(broker, () => session.UnsubscribeAsync("audit"))?.Code);
        Assert.Empty(world.World.Metadata.Image.ConfigsOfGroup("audit"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Unsubscribing_keeps_a_config_that_the_broker_has_not_seen_yet(int lagging)
    {
        using var world = new RoutedWorld();
        Destination topic = world.Create("events", isQueue: false);
        (BrokerId broker, BrokerId other) = (new(lagging), new((lagging % 3) + 1));
        ICallerSession session = world.Open(broker);
        Assert.Null(world.Run(broker, () => session.SubscribeAsync(topic, "audit")));
        world.World.RunFor(TimeSpan.FromSeconds(1));

        world.World.Metadata.Slow(broker);
        ConfigResource change =
            new(ConfigResource.Group, "audit", false, [new("share.delivery.count.limit", ConfigOperation.Set, "7")]);
        var configs = world.World.Seat(other).Node!.Services!.ConfigAlteration;
        _ = world.Start(other, () => configs.AlterAsync(Caller, [change], validateOnly: false));
        world.Until(() => world.World.Metadata.Image.ConfigsOfGroup("audit").Count == 2);
        Assert.Null(world.Run(broker, () => session.UnsubscribeAsync("audit")));

        Assert.Equal("7", world.World.Metadata.Image.ConfigsOfGroup("audit")["share.delivery.count.limit"]);
    }

    [Fact]
    public void A_temporary_queue_ends_with_its_session_or_its_broker()
    {
        using var world = new RoutedWorld();
        (BrokerId one, BrokerId two, BrokerId three) = (new(1), new(2), new(3));
        (ICallerSession owner, ICallerSession lost) = (world.Open(one), world.Open(three));
        Destination replies = world.Run(one, owner.CreateTemporaryQueueAsync).Value!;
        Destination orphan = world.Run(three, lost.CreateTemporaryQueueAsync).Value!;
        var resolved = world.Run(two, async () => await world.Open(two).ResolveAsync(replies.Name, AclOperation.Write));
        world.Produce(two, resolved.Value!, "reply");
        Assert.Equal(["reply"], Values(world.Run(one, () => owner.ReceiveAsync(replies, replies.Name, Waits, Never))));

        world.World.Seat(three).Kill();
        world.Until(() => world.World.Metadata.Image.FindTopic(orphan.Name) is null);
        Assert.NotNull(world.World.Metadata.Image.FindTopic(replies.Name));
        world.Do(one, owner.Dispose);
        world.Until(() => world.World.Metadata.Image.FindTopic(replies.Name) is null);
        Assert.Empty(world.World.Metadata.Image.ConfigsOfGroup(replies.Name));
    }

    private static async Task<ProduceResult[]> WriteAsync(
        RoutedWorld world, BrokerId broker, Destination queue, Func<bool> isOver)
    {
        using ICallerSession session = world.Open(broker);
        List<Task<ProduceResult[]>> writes = [];
        for (int i = 0; !isOver(); i++)
        {
            writes.Add(session.ProduceAsync(queue, [Records($"{i}")[0] with { Partition = i % 2 }]));
            if (i % 8 == 0)
                await world.DelayAsync(broker, 20);
            else if (i % 8 < 5)
                await Task.Yield();
        }

        List<ProduceResult> results = [];
        foreach (Task<ProduceResult[]> write in writes)
            results.AddRange(await write);
        return [.. results];
    }

    /// <summary>Returns true once its session is closed.</summary>
    private static async Task<bool> WorkAsync(
        ICallerSession session, Destination queue, HashSet<string> received, HashSet<string> accepted)
    {
        while (await session.ReceiveAsync(queue, "jobs", Waits, Never) is { Error: null } jobs)
        {
            foreach (IncomingRecord job in jobs.Records)
            {
                Assert.Equal($"{(2 * job.Offset) + job.Partition}", ValueOf(job));
                Assert.DoesNotContain(ValueOf(job), accepted);
                received.Add(ValueOf(job));
            }

            RouteError?[] errors = await session.SettleAsync("jobs", Receipts(jobs), Settlement.Accept);
            accepted.UnionWith(jobs.Records.Where((_, i) => errors[i] is null).Select(ValueOf));
        }

        return (await session.ReceiveAsync(queue, "jobs", Now, Never)).Error?.Code == ErrorCode.InvalidRequest;
    }
}
