using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Records;
using Broker.Server.Node;
using Broker.Server.Queues;
using Broker.Server.Routing;
using Broker.Server.Services.Configs;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>What a queue's leader does about TTLs, length limits, purges, resets, retries and locks.</summary>
public sealed class BacklogPolicyTests
{
    [Fact]
    public void A_ttl_starts_when_a_job_is_due_and_needs_no_consumer()
    {
        using var world = new QueueWorld(1, "share.record.ttl.ms=10000");
        world.Send("old", "delayed broker-delay-ms=15000", "sooner broker-ttl-ms=1000", "later broker-ttl-ms=99000");
        world.Wait(5);
        Assert.Equal(["sooner expired"], Letters(world));
        world.EndLeader(isPlanned: true);
        world.Wait(12);

        Assert.Equal(["sooner expired", "old expired", "later expired"], Letters(world));
        Assert.Equal("delayed", world.Drain());
    }

    [Fact]
    public void A_new_ttl_applies_to_the_backlog()
    {
        using var world = new QueueWorld();
        world.Send("old");
        world.Wait(20);
        world.Send("new");
        Configure(world, ConfigResource.Group, "jobs", ShareConfigTable.RecordTtlMs, "15000");

        Assert.Equal("new", world.Drain());
        world.Wait(1);
        Assert.Equal(["old expired"], Letters(world));
    }

    [Fact]
    public void A_length_limit_refuses_jobs_until_workers_take_some()
    {
        using var world = new QueueWorld(1, "broker.backlog.max.records=3");
        world.Send("a", "b", "c");
        Assert.Contains(QueueConfigs.MaxBacklogRecords, world.TrySend("d")!.Message, StringComparison.Ordinal);
        Assert.True(world.Warns("queue_full"));
        world.EndLeader(isPlanned: false);
        Assert.Equal(ErrorCode.PolicyViolation, world.TrySend("d")?.Code);

        Assert.Equal(["a"], Values(world.Receive(world.Open(), count: 1, seconds: 5)));
        world.Send("e");
        Assert.Equal(ErrorCode.PolicyViolation, world.TrySend("f")?.Code);
        Assert.Equal("b c e", world.Drain());
        Assert.False(world.Warns("queue_full"));
    }

    [Fact]
    public void The_oldest_waiting_jobs_make_way_for_new_ones()
    {
        using var world = new QueueWorld(1, "broker.backlog.max.records=2", "broker.backlog.overflow=drop-oldest");
        ICallerSession worker = world.Open(LockLifetime.Timed);
        world.Send("locked", "failed");
        Receipt[] held = Receipts(world.Receive(worker));
        world.Settle(worker, Settlement.Release, held[1]);
        world.Send("delayed broker-delay-ms=3000", "a broker-group-id=x", "b broker-group-id=x", "c");
        world.Wait(5);

        Assert.Equal(["failed overflow", "delayed overflow", "a overflow"], Letters(world));
        world.Settle(worker, Settlement.Accept, held[0]);
        Assert.Equal("b c", world.Drain());
    }

    [Fact]
    public void Without_dead_letters_overflow_is_discarded_quietly_also_after_a_repeated_creation()
    {
        using var world = new QueueWorld(1, "broker.backlog.max.records=1", "broker.backlog.overflow=drop-oldest");
        Configure(world, ConfigResource.Group, "jobs", ShareConfigTable.DeadLetterTopic, "");
        world.Brokers.Finish(world.Brokers.Start(world.Entry, QueueOperations.Create, new CreateQueueRequest("jobs")));
        world.Send("a", "b");
        world.Wait(2);

        Assert.Equal("b", world.Drain());
        Assert.Empty(Letters(world));
        Assert.False(world.Warns("queue_discards"));
    }

    [Fact]
    public void A_queue_cannot_be_its_own_dead_letter_topic()
    {
        using var world = new QueueWorld();
        Configure(
            world, ConfigResource.Group, "jobs", ShareConfigTable.DeadLetterTopic, "jobs", ErrorCode.InvalidConfig);
    }

    [Theory]
    [InlineData(ConfigResource.Topic, QueueConfigs.MaxBacklogRecords, "5", 15)]
    [InlineData(ConfigResource.Group, ShareConfigTable.RecordTtlMs, "1000", 20)]
    public void Policies_reach_jobs_in_remote_storage(sbyte type, string config, string value, int expected)
    {
        using var world = new QueueWorld(
            1, "remote.storage.enable=true", "segment.bytes=2048", "local.retention.bytes=0",
            "broker.backlog.overflow=drop-oldest");
        for (int i = 0; i < 20; i++)
            world.Send($"{i} padding={new string('x', 500)}");
        world.Wait(20);
        world.EndLeader(isPlanned: true);
        Configure(world, type, "jobs", config, value);
        world.Wait(60);

        Assert.Equal(expected, Letters(world).Count);
    }

    [Fact]
    public void A_purge_spares_locked_jobs_counts_no_markers_and_survives_a_crash()
    {
        using var world = new QueueWorld();
        ICallerSession worker = world.Open(LockLifetime.Timed);
        world.Send("locked broker-group-id=x", "failed");
        world.Settle(worker, Settlement.Release, Receipts(world.Receive(worker))[1]);
        world.Send("blocked broker-group-id=x", "delayed broker-delay-ms=2000");
        foreach (bool commits in (bool[])[true, false, true])
        {
            Assert.Null(world.Brokers.Run(world.Entry, async () =>
            {
                ICallerTransaction transaction = (await worker.BeginTransactionAsync(Caller.Timeout)).Value!;
                await transaction.ProduceAsync(world.Queue, Records("transactional"));
                return await transaction.EndAsync(commits);
            }));
        }

        world.Wait(0.3);
        ShareStateResult purge =
            Call(world, states => states.RunAsync(
                Caller, "jobs", [new(world.Queue.Id, 0)], new StateOperation.Purge(Before: null)));
        Assert.Equal(5, purge.Purged);
        world.Send("next broker-group-id=x");
        world.Wait(3);
        Assert.Equal("", world.Drain());
        world.EndLeader(isPlanned: false);

        Assert.Equal("locked|next", world.Drain(seconds: 3));
        Assert.Empty(Letters(world));
    }

    [Theory]
    [InlineData(0L, "a c")]
    [InlineData(3L, "")]
    [InlineData(null, "a c")]
    public void A_reset_keeps_pending_dead_letters(long? start, string expected)
    {
        using var world = new QueueWorld();
        Configure(world, ConfigResource.Topic, "jobs.dlq", QueueConfigs.MaxBacklogBytes, "0");
        ICallerSession worker = world.Open(LockLifetime.Timed);
        world.Send("a", "b", "c");
        world.Settle(worker, Settlement.Reject, Receipts(world.Receive(worker))[1] with { Error = "bad" });
        world.Wait(3);
        Assert.True(world.Warns("dead_letters_blocked"));

        Call(world, states => start is { } offset
            ? states.RunAsync(Caller, "jobs", [new(world.Queue.Id, 0)], new StateOperation.Reset(offset))
            : states.RunAsync(Caller, "jobs", [new(world.Queue.Id, 0)], new StateOperation.Delete()));
        world.EndLeader(isPlanned: true);
        Configure(world, ConfigResource.Topic, "jobs.dlq", QueueConfigs.MaxBacklogBytes, "-1");
        world.Wait(5);

        Assert.Equal(["b rejected"], Letters(world));
        Assert.Equal("bad", QueueWorld.HeaderOf(world.DeadLetters()[0], QueueHeaders.DeadLetterError));
        Assert.Equal(expected, world.Drain());
    }

    [Fact]
    public void Health_suggests_overtaking_and_groups_keep_their_order_with_it()
    {
        using var world = new QueueWorld(1, "share.retry.backoff.ms=60000");
        ICallerSession session = world.Open();
        world.Send("bad", "x1 broker-group-id=x");
        for (int delivery = 0; delivery < 2; delivery++)
            world.Settle(session, Settlement.Release, Receipts(world.Receive(session)));
        world.Send("x2 broker-group-id=x", "good");

        Assert.Empty(Values(world.Receive(session, seconds: 5)));
        Assert.False(world.Warns("queue_waits_for_retries"));
        Assert.Empty(Values(world.Receive(session, seconds: 18)));
        Assert.True(world.Warns("queue_waits_for_retries"));

        Configure(world, ConfigResource.Group, "jobs", ShareConfigTable.RetryOvertaking, "true");
        Assert.Equal(["good"], Values(world.Receive(session)));
        Assert.False(world.Warns("queue_waits_for_retries"));
    }

    [Theory]
    [InlineData("false", "0", 0)]
    [InlineData("true", "urgent", 1)]
    public void Priority_and_expiry_reach_remote_storage_on_request(string indexes, string first, int expired)
    {
        using var world = new QueueWorld(
            1, "remote.storage.enable=true", "segment.bytes=2048", "local.retention.bytes=0",
            $"share.remote.index.enable={indexes}");
        for (int i = 0; i < 20; i++)
        {
            world.Send($"{i} padding={new string('x', 20_000)}");
            if (i == 16)
                world.Send("urgent broker-priority=9", "brief broker-ttl-ms=70000");
        }

        world.Wait(40);
        world.EndLeader(isPlanned: true);
        world.Wait(70);

        Assert.Equal(expired, Letters(world).Count);
        Assert.Equal([first], Values(world.Receive(world.Open(), count: 1, seconds: 10)));
    }

    [Fact]
    public void A_job_at_the_hop_limit_goes_to_its_own_dead_letter_topic_and_can_be_redriven()
    {
        using var world = new QueueWorld();
        FailAtHopLimit(world);
        Assert.Equal(["looping rejected"], Letters(world));

        RedriveStepRequest request = new("jobs", "jobs.dlq");
        RoutedWorld brokers = world.Brokers;
        while (brokers.Finish(brokers.Start(world.Entry, QueueOperations.Redrive, request)).Cursor is { } at)
            request = request with { Cursor = at };

        IncomingRecord job = Assert.Single(world.Receive(world.Open(), seconds: 10).Records);
        Assert.Equal(("looping", null), (ValueOf(job), QueueWorld.HeaderOf(job, QueueHeaders.DeadLetterHops)));
    }

    [Fact]
    public void A_job_at_the_hop_limit_is_discarded_only_on_request()
    {
        using var world = new QueueWorld(1, "errors.deadletterqueue.loop.action=discard");

        FailAtHopLimit(world);

        Assert.Empty(Letters(world));
        Assert.True(world.Warns("queue_discards"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_job_at_the_hop_limit_waits_while_its_own_dead_letter_topic_cannot_take_it(bool isMissing)
    {
        using var world = new QueueWorld();
        if (isMissing)
        {
            world.Brokers.Run(
                world.Entry, () => ServicesOf(world).TopicService.DeleteAsync(Caller, [new("jobs.dlq", default)]));
        }
        else
        {
            Configure(world, ConfigResource.Topic, "jobs.dlq", TopicConfigTable.CleanupPolicy, "compact");
        }

        FailAtHopLimit(world);
        Assert.True(world.Warns("dead_letters_blocked"));

        if (isMissing)
            world.Brokers.Create("jobs.dlq", isQueue: false);
        else
            Configure(world, ConfigResource.Topic, "jobs.dlq", TopicConfigTable.CleanupPolicy, "delete");
        world.Wait(10);

        Assert.Equal(["looping rejected"], Letters(world));
        Assert.False(world.Warns("dead_letters_blocked"));
    }

    [Theory]
    [InlineData(6000)]
    [InlineData(1000, "share.partition.max.record.locks=2000")]
    public void Only_memory_limits_the_locks_of_a_new_queue(int expected, params string[] configs)
    {
        using var world = new QueueWorld(1, configs);
        world.Send(Enumerable.Repeat("job", 6000));
        ICallerSession session = world.Open();

        Assert.Equal(expected, Enumerable.Range(0, 8).Sum(_ => Values(world.Receive(session)).Length));
    }

    private static NodeServices ServicesOf(QueueWorld world) => world.Brokers.World.Seat(world.Entry).Node!.Services!;

    private static ShareStateResult Call(QueueWorld world, Func<ShareStates, Task<ShareStateResult[]>> call)
    {
        ShareStateResult result = world.Brokers.Run(world.Entry, () => call(ServicesOf(world).ShareStates!))[0];
        Assert.Equal(ErrorCode.None, result.Error);
        return result;
    }

    private static void Configure(
        QueueWorld world, sbyte type, string name, string config, string value, ErrorCode expected = ErrorCode.None)
    {
        ConfigResource change = new(type, name, false, [new(config, ConfigOperation.Set, value)]);
        var results = world.Brokers.Run(
            world.Entry, () => ServicesOf(world).ConfigAlteration.AlterAsync(Caller, [change], validateOnly: false));
        Assert.Equal(expected, results[0].Code);
        world.Wait(1);
    }

    /// <summary>Rejects three jobs into another queue. Only "looping" has reached the limit.</summary>
    private static void FailAtHopLimit(QueueWorld world)
    {
        Destination other = world.Brokers.Create("other");
        Configure(world, ConfigResource.Group, "jobs", ShareConfigTable.DeadLetterTopic, other.Name);
        world.Send("first broker-dlq-hops=15", "looping broker-dlq-hops=16", "last");
        world.Brokers.Work(world.Entry, world.Queue, Settlement.Reject);
        world.Wait(5);
        Assert.Equal(["first", "last"], world.Brokers.ReadAll(world.Entry, other).Select(ValueOf));
    }

    private static List<string> Letters(QueueWorld world) => world.DeadLetters()
        .ConvertAll(letter => $"{ValueOf(letter)} {QueueWorld.HeaderOf(letter, QueueHeaders.DeadLetterReason)}");
}
