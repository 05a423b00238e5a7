using System.Text;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Records;
using Broker.Server.Queues;
using Broker.Server.Routing;
using Broker.Server.Services;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class QueuePeekAndPurgeTests : IDisposable
{
    private const string Name = "jobs";

    private readonly RoutedWorld _world = new();
    private readonly Destination _queue;
    private readonly BrokerId _entry;

    public QueuePeekAndPurgeTests()
    {
        _queue = _world.Create(Name, partitions: 3);
        _entry = _world.FollowersOf(_queue).Item1;
        Run(QueueOperations.Create, new(Name, ReplicationFactor: 3));
        _world.World.RunFor(TimeSpan.FromSeconds(2));
    }

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Pages_cover_all_partitions_once_and_are_limited_by_count_and_size()
    {
        Send(2, "c", "d", "e");
        Send(0, "a", "b");
        Assert.Equal(["a b", "c d", "e"], Pages(limit: 2).Select(page => string.Join(' ', page.Select(TextOf))));

        for (int i = 0; i < 3; i++)
            Send(1, new string('x', 600_000));
        Assert.Equal([4, 4], Pages(limit: 100).Select(page => page.Count));
    }

    [Fact]
    public void A_peek_shows_locks_backoffs_and_delays_and_counts_no_delivery()
    {
        Run(QueueOperations.Configure, new(Name, new Dictionary<string, string?> { ["share.ordering"] = "none" }));
        Send(0, "locked", "retrying", "done");
        ICallerSession worker = _world.Open(_entry);
        Receipt[] taken = Receipts(Receive(worker));
        Send(0, "new");
        OutgoingRecord delayed = Records("delayed")[0] with
        {
            Partition = 0,
            Headers = [new(QueueHeaders.Delay, "60000"u8.ToArray()), new("empty", null)],
        };
        _world.Run(_entry, () => worker.ProduceAsync(_queue, [delayed]));
        _world.Run(_entry, () => worker.SettleAsync(Name, [taken[2]], Settlement.Accept));
        _world.Run(_entry, () => worker.SettleAsync(Name, [taken[1]], Settlement.Release));

        IReadOnlyList<PeekedJob> jobs = Run(QueueOperations.Peek, new(Name)).Jobs;
        Assert.Equal(
            [("locked", true, false), ("retrying", false, true), ("new", false, false), ("delayed", false, true)],
            jobs.Select(job => (TextOf(job), job.IsLocked, job.DelayedUntil is not null)));
        Assert.Equal((1, 0), (jobs[1].DeliveryCount, jobs[2].DeliveryCount));
        Assert.Equal(jobs[3].Timestamp + 60_000, jobs[3].DelayedUntil);
        Assert.Equal(new("empty", null), jobs[3].Headers[1]);
        Assert.Equal(1, Receive(worker).Records.Single(job => ValueOf(job) == "new").DeliveryCount);
    }

    [Fact]
    public void A_purge_spares_locked_jobs_and_survives_a_failover()
    {
        Send(0, "locked");
        ICallerSession worker = _world.Open(_entry);
        Receive(worker);
        Send(0, "a", "b");
        Send(2, "c");

        Assert.Equal(3, Run(QueueOperations.Purge, new(Name)).Purged);
        _world.EndLeader(_queue, isPlanned: false);
        Send(0, "later");

        Assert.Equal(["locked", "later"], Run(QueueOperations.Peek, new(Name)).Jobs.Select(TextOf));
    }

    [Fact]
    public void Dead_letters_are_purged_only_by_their_own_name()
    {
        Send(0, "a", "b");
        _world.Work(_entry, _queue, Settlement.Reject);
        Assert.Equal(0, Run(QueueOperations.Purge, new(Name)).Purged);
        Assert.Equal(["a", "b"], Run(QueueOperations.Peek, new($"{Name}.dlq")).Jobs.Select(TextOf));

        Assert.Equal(2, Run(QueueOperations.Purge, new($"{Name}.dlq")).Purged);

        Assert.Empty(Run(QueueOperations.Peek, new($"{Name}.dlq")).Jobs);
        Assert.Equal(0, Run(QueueOperations.DescribeUsage, new(Name)).DeadLetters);
        Assert.True(Run(QueueOperations.Delete, new(Name)).WasQueue);
    }

    [Fact]
    public void Purged_dead_letters_are_not_delivered_to_a_later_consumer()
    {
        Send(0, "a", "b");
        _world.Work(_entry, _queue, Settlement.Reject);
        Assert.Equal(2, Run(QueueOperations.Purge, new($"{Name}.dlq")).Purged);
        Send(0, "c");
        _world.Work(_entry, _queue, Settlement.Reject);

        Assert.Equal(["c"], _world.Work(_entry, DeadLetterTopic(), Settlement.Accept));
    }

    [Fact]
    public void A_peek_shows_the_dead_letters_that_wait_only_for_a_redrive()
    {
        Send(0, "a", "b");
        _world.Work(_entry, _queue, Settlement.Reject);
        _world.Work(_entry, DeadLetterTopic(), Settlement.Reject);

        Assert.Equal(["a", "b"], Run(QueueOperations.Peek, new($"{Name}.dlq")).Jobs.Select(TextOf));
    }

    [Fact]
    public void A_watcher_of_the_dead_letters_handles_none_and_a_purge_names_the_remedy()
    {
        Send(0, "a");
        _world.Work(_entry, _queue, Settlement.Reject);
        Destination letters = DeadLetterTopic();
        ShareStates states = _world.World.Seat(_entry).Node!.Services!.ShareStates!;
        _world.Run(
            _entry, () => states.RunAsync(Caller, letters.Name, [new(letters.Id, 0)], new StateOperation.Reset(1)));
        Send(0, "b");
        _world.Work(_entry, _queue, Settlement.Reject);

        Assert.Equal(["b"], _world.Work(_entry, letters, Settlement.Accept));
        Assert.Equal(2, Run(QueueOperations.DescribeUsage, new(Name)).DeadLetters);
        var refusal = Assert.Throws<AdminException>(() => Run(QueueOperations.Purge, new(letters.Name)));
        Assert.Contains("only watches", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Purging_another_share_group_leaves_the_queue_alone()
    {
        Assert.Null(_world.Run(_entry, () => _world.Open(_entry).SubscribeAsync(_queue, "audit")));
        Send(1, "a");
        Assert.Single(Run(QueueOperations.Peek, new("audit")).Jobs);

        Assert.Equal(1, Run(QueueOperations.Purge, new("audit")).Purged);

        Assert.Empty(Run(QueueOperations.Peek, new("audit")).Jobs);
        Assert.Single(Run(QueueOperations.Peek, new(Name)).Jobs);
    }

    [Fact]
    public void A_purge_with_a_time_can_be_repeated_and_keeps_later_jobs()
    {
        Send(0, "a", "b");
        Send(1, "c");
        PurgeJobsRequest purge = new(Name, Before: Run(QueueOperations.Peek, new(Name)).Jobs[^1].Timestamp + 1);
        _world.World.RunFor(TimeSpan.FromSeconds(1));
        Assert.Null(_world.Run(_entry, async () =>
        {
            ICallerTransaction transaction = (await _world.Open(_entry).BeginTransactionAsync(Caller.Timeout)).Value!;
            await transaction.ProduceAsync(_queue, [Records("d")[0] with { Partition = 0 }]);
            return await transaction.EndAsync(commit: true);
        }));
        _world.World.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal(3, Run(QueueOperations.Purge, purge).Purged);

        _world.EndLeader(_queue, isPlanned: false);
        Send(1, "e");

        Assert.Equal(0, Run(QueueOperations.Purge, purge).Purged);
        Assert.Equal(["d", "e"], Run(QueueOperations.Peek, new(Name)).Jobs.Select(TextOf));
    }

    [Fact]
    public void Bad_requests_are_refused()
    {
        Assert.Equal(ErrorCode.GroupIdNotFound, CodeOf(() => Run(QueueOperations.Purge, new("typo"))));
        Assert.Equal(ErrorCode.InvalidRequest, CodeOf(() => Run(QueueOperations.Purge, new(Name, Before: -1))));
        Assert.Equal(ErrorCode.InvalidGroupId, CodeOf(() => Run(QueueOperations.Purge, new(" "))));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, CodeOf(() => Run(QueueOperations.Purge, new(Name, "x"))));
        Assert.Equal(ErrorCode.InvalidRequest, CodeOf(() => Run(QueueOperations.Peek, new(Name, Limit: 0))));
        Assert.Equal(ErrorCode.InvalidRequest, CodeOf(() => Run(QueueOperations.Peek, new(Name, After: "3-0"))));

        static ErrorCode CodeOf(Func<object> call) => Assert.Throws<AdminException>(call).Code;
    }

    private static string TextOf(PeekedJob job) => Encoding.UTF8.GetString(job.Value!);

    private TOut Run<TIn, TOut>(AdminOperation<TIn, TOut> operation, TIn request)
        where TIn : class
        where TOut : class => _world.Finish(_world.Start(_entry, operation, request));

    private FetchResult Receive(ICallerSession worker) =>
        _world.Run(_entry, () => worker.ReceiveAsync(_queue, Name, new(10, Caller.Timeout), default));

    private void Send(int partition, params string[] values)
    {
        OutgoingRecord[] records = [.. Records(values).Select(each => each with { Partition = partition })];
        Assert.All(
            _world.Run(_entry, () => _world.Open(_entry).ProduceAsync(_queue, records)),
            result => Assert.Null(result.Error));
    }

    private IEnumerable<IReadOnlyList<PeekedJob>> Pages(int limit)
    {
        for (PeekJobsResponse? page = null; page is not { Next: null };)
        {
            page = Run(QueueOperations.Peek, new(Name, limit, page?.Next));
            yield return page.Jobs;
        }
    }

    private Destination DeadLetterTopic() => _world.Run(
        _entry, async () => await _world.Open(_entry).ResolveAsync($"{Name}.dlq", AclOperation.Read)).Value!;
}
