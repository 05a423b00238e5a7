using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Server.Queues;
using Broker.Server.Queues.Consumers;
using Broker.Server.Queues.Services;
using Broker.Server.Queues.State;
using Broker.Server.Services.Fetching;
using Broker.Server.Tests.Node;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests.Queues;

/// <summary>A share session skips its drained partitions, and misses no change of them.</summary>
[Trait("Tier", "Default")]
public sealed class QuietShareTests(ShareFetchTests.OneBroker broker) : IClassFixture<ShareFetchTests.OneBroker>
{
    private const int Partitions = 12;
    private const int Last = Partitions - 1;

    private TestQueue _queue = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_waiting_fetch_visits_one_partition_and_gets_the_records_of_any()
    {
        await CreateAsync("visits");
        using ShareWorker worker = await JoinAsync("m");
        List<int> visited = [];

        for (int partition = Last; partition >= 0; partition--)
        {
            Task<ShareFetchResponse> waiting = await WaitAsync(worker);
            visited.Add(Enumerable.Range(0, Partitions).Count(index => ShareOf(index).HasFetches));
            await ProduceAsync(partition, 1);
            Assert.Equal([(partition, 1L)], Acquired(await waiting));
            await AcknowledgeAsync(worker, partition, AcknowledgeType.Accept);
        }

        // A change of the metadata makes one fetch visit all.
        Assert.InRange(visited.Order().ElementAt(Partitions / 2), 1, 2);
    }

    [Fact]
    public async Task Records_between_two_fetches_are_found()
    {
        await CreateAsync("between");
        using ShareWorker worker = await JoinAsync("m");
        await ProduceAsync(Last, 3);
        Assert.Equal([(Last, 3L)], Acquired(await FetchAsync(worker, int.MaxValue)));
    }

    [Fact]
    public async Task Waiting_members_share_a_batch_and_a_busy_one_is_left_no_share()
    {
        await CreateAsync("fair");
        using ShareWorker first = await JoinAsync("a"), second = await JoinAsync("b"), busy = await JoinAsync("c");
        SharePartition share = ShareOf(Last);
        var fetch = new Acquisition("d");
        var wait = new FetchWait();
        Task<ShareFetchResponse>[] waiting = [FetchAsync(first, int.MaxValue), FetchAsync(second, int.MaxValue)];

        share.BeginFetch(fetch, wait);
        await Eventually.HoldsAsync(() => Competitors() == "a b d");
        share.EndFetch(fetch, wait);
        await ProduceAsync(Last, 10);

        Assert.NotEmpty(Acquired(await await Task.WhenAny(waiting)));

        string Competitors()
        {
            using (share.Enter(out _))
                return string.Join(' ', share.FetchingLike(fetch).Order(StringComparer.Ordinal));
        }
    }

    [Fact]
    public async Task A_record_that_another_member_releases_is_found()
    {
        await CreateAsync("released");
        using ShareWorker first = await JoinAsync("a"), second = await JoinAsync("b");
        await ProduceAsync(Last, 1);
        Assert.NotEmpty(Acquired(await FetchAsync(first, int.MaxValue)));
        await FetchAsync(second, 0);

        Task<ShareFetchResponse> waiting = await WaitAsync(second);
        await AcknowledgeAsync(first, Last, AcknowledgeType.Release);

        Assert.Equal([(Last, 1L)], Acquired(await waiting));
    }

    [Fact]
    public async Task An_offset_reset_wakes_a_waiting_fetch()
    {
        await CreateAsync("reset");
        using ShareWorker worker = await JoinAsync("m");
        await ProduceAsync(Last, 1);
        await FetchAsync(worker, int.MaxValue);
        await AcknowledgeAsync(worker, Last, AcknowledgeType.Accept);
        await ProduceAsync(0, 1);
        await FetchAsync(worker, int.MaxValue);

        Task<ShareFetchResponse> waiting = await WaitAsync(worker);
        Assert.Equal(0, ShareOf(Last).Describe().IdleMs);
        Assert.True(await ShareOf(Last).Replace(0));

        Assert.Equal([(Last, 1L)], Acquired(await waiting));
    }

    [Fact]
    public async Task A_consumer_priority_makes_a_waiting_fetch_visit_the_partition()
    {
        await CreateAsync("priority");
        using ShareWorker worker = await JoinAsync("m");
        Task<ShareFetchResponse> waiting = await WaitAsync(worker);
        PartitionConsumers consumers = ShareOf(Last).Consumers;

        consumers.Exit(consumers.Enter("low", new(ConsumerLifetime.Session) { Priority = -1 }, default));

        await Eventually.HoldsAsync(() => ShareOf(Last).HasFetches);
        await ProduceAsync(Last, 1);
        Assert.Equal([(Last, 1L)], Acquired(await waiting));
    }

    [Fact]
    public async Task A_fetch_that_has_stopped_acquiring_is_left_no_share_and_keeps_its_woken_partitions()
    {
        (QuietShares quiet, QuietShares.Conditions conditions) = await WatchLastAsync("stopped");
        using ShareRound round = NewRound(), next = NewRound();
        SharePartition share = ShareOf(Last);
        var fetch = new Acquisition("d");
        share.BeginFetch(fetch, new FetchWait());
        quiet.TryBegin(round, conditions);
        Assert.Equal(["d", "m"], Competitors());

        quiet.StopCompeting();
        Assert.Equal(["d"], Competitors());

        share.InterruptWatches();
        quiet.StopCompeting();
        quiet.End(round);
        Assert.Equal(conditions.Partitions, quiet.TryBegin(next, conditions)!.OrderBy(id => id));

        string[] Competitors()
        {
            using (share.Enter(out _))
                return [.. share.FetchingLike(fetch)];
        }
    }

    [Fact]
    public async Task A_round_that_cannot_skip_partitions_ends_the_watches()
    {
        (QuietShares quiet, QuietShares.Conditions conditions) = await WatchLastAsync("shrunk");
        using ShareRound round = NewRound();

        quiet.Reset(round);

        Assert.Empty(quiet.TakeChanged(acls: new object()));
        Assert.Equal(conditions.Partitions, quiet.TryBegin(round, conditions));
    }

    private static (int Partition, long Count)[] Acquired(ShareFetchResponse response) =>
    [
        .. from data in response.Responses.SelectMany(topic => topic.Partitions)
           from range in data.AcquiredRecords
           select (data.PartitionIndex, range.LastOffset - range.FirstOffset + 1),
    ];

    private static Task<ShareFetchResponse> FetchAsync(ShareWorker worker, int maxWaitMs)
    {
        ShareFetchRequest request = worker.NextFetch(maxWaitMs: maxWaitMs);
        request.Topics.Clear();
        return worker.Connection.AskAsync(request, 2);
    }

    private async Task<Task<ShareFetchResponse>> WaitAsync(ShareWorker worker)
    {
        Task<ShareFetchResponse> waiting = FetchAsync(worker, int.MaxValue);
        await Eventually.HoldsAsync(() => Enumerable.Range(0, Partitions).Any(index => ShareOf(index).HasFetches));
        return waiting;
    }

    /// <summary>A session of the first and the last partition, which watches the last.</summary>
    private async Task<(QuietShares, QuietShares.Conditions)> WatchLastAsync(string name)
    {
        await CreateAsync(name);
        using ShareWorker other = await JoinAsync("other");
        QuietShares quiet = broker.Cluster.Brokers[0].Node.Services!.QueueService.NewQuietShares("m");
        QuietShares.Conditions conditions = new([new(_queue.Id, 0), new(_queue.Id, Last)], 1, null, new("u"));
        using ShareRound round = NewRound(Last);
        quiet.TryBegin(round, conditions);
        quiet.End(round);
        return (quiet, conditions);
    }

    private ShareRound NewRound(params int[] others)
    {
        var round = new ShareRound(_queue.Name, "m", new MemoryBudget(1));
        foreach (int index in others.Prepend(0))
        {
            SharePart part = round.Add(new(null, _queue.Id), index);
            (part.Fetches, part.IsAdmitted, part.Share) = (true, true, ShareOf(index));
        }

        return round;
    }

    private SharePartition ShareOf(int index)
    {
        broker.Cluster.Brokers[0].Node.Services!.ShareReplicas.Find(new PartitionId(_queue.Id, index))!
            .Find(_queue.Name, create: false, out SharePartition? share);
        return share!;
    }

    private async Task CreateAsync(string name)
    {
        await broker.Cluster.CreateTopicAsync(name, new TopicSettings { Partitions = Partitions }, Token);
        for (int index = 0; index < Partitions; index++)
            await broker.Cluster.WaitForLeaderAsync(name, index, Token);
        await using BrokerClient client = await broker.Cluster.ConnectAsync(Token);
        _queue = new(broker.Cluster, name, (await client.Admin.DescribeTopicAsync(name, Token)).Id);
    }

    /// <summary>Returns once all partitions have served the member.</summary>
    private async Task<ShareWorker> JoinAsync(string member)
    {
        var worker = new ShareWorker(await _queue.ConnectAsync(), _queue.Name, member, _queue.Id);
        for (int attempt = 0; ; attempt++)
        {
            ShareFetchRequest request = worker.NextFetch();
            for (int index = 1; index < Partitions; index++)
                request.Topics[0].Partitions.Add().PartitionIndex = index;
            ShareFetchResponse response = await worker.Connection.AskAsync(request, 2);
            if (response.Responses[0].Partitions.All(each => each.ErrorCode == ErrorCode.None))
                return worker;
            Assert.InRange(attempt, 0, 3_000);
            await Task.Delay(20, Token);
        }
    }

    private static async Task AcknowledgeAsync(ShareWorker worker, int partition, AcknowledgeType type) =>
        Assert.Equal(ErrorCode.None, await worker.AcknowledgeInAsync(partition, 0, 0, type));

    private async Task ProduceAsync(int partition, int count)
    {
        using var batch = new RecordBatchBuilder();
        for (int i = 0; i < count; i++)
            batch.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), null, [1]);
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 30_000 };
        request.TopicData.Add().Name = _queue.Name;
        request.TopicData[0].PartitionData.Add(new() { Index = partition, Records = batch.Build() });
        using KafkaClient client = await _queue.ConnectAsync();
        ProduceResponse response = await client.AskAsync(request, TopicClient.ProduceVersion);
        Assert.Equal(ErrorCode.None, TopicClient.AnswerIn(response).ErrorCode);
    }
}
