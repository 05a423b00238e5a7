using Broker.Client;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Testing;
using Xunit;
using static Broker.Server.Queues.State.AcknowledgeType;

namespace Broker.Server.Tests.Queues;

/// <summary>ShareFetch and ShareAcknowledge over the wire, against one broker.</summary>
[Trait("Tier", "Default")]
public sealed class ShareFetchTests(ShareFetchTests.OneBroker broker) : IClassFixture<ShareFetchTests.OneBroker>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Twenty_workers_all_get_distinct_records_of_one_batch()
    {
        TestQueue queue = await CreateAsync("twenty");
        await queue.ProduceAsync(5_000);
        List<ShareWorker> workers = [];
        for (int i = 0; i < 20; i++)
            workers.Add(await queue.JoinAsync());

        var fetched = await Task.WhenAll(workers.Select(worker => worker.FetchAsync(100, 30_000)));
        workers.ForEach(worker => worker.Dispose());
        Assert.Equal(
            Enumerable.Range(0, 20).Select(i => (i * 100L, (i * 100L) + 99)),
            fetched.Select(data => Assert.Single(data.AcquiredRecords))
                .Select(range => (range.FirstOffset, range.LastOffset)).Order());
    }

    [Fact]
    public async Task A_byte_limit_of_zero_acquires_nothing_and_does_not_wait()
    {
        TestQueue queue = await CreateAsync("no-bytes");
        await queue.ProduceAsync(1);
        using ShareWorker worker = await queue.JoinAsync();
        ShareFetchRequest request = worker.NextFetch(maxWaitMs: int.MaxValue);
        request.MaxBytes = 0;

        var data = (await worker.Connection.AskAsync(request, 1)).Responses[0].Partitions[0];

        Assert.Equal((ErrorCode.None, 0, 0), (data.ErrorCode, data.AcquiredRecords.Count, data.Records.Memory.Length));
        Assert.Equal(1, (await worker.ReceiveAsync(1))[0].Count);
    }

    [Fact]
    public async Task An_empty_partition_has_no_start_offset_until_it_is_reset()
    {
        TestQueue queue = await CreateAsync("empty");
        using ShareWorker worker = await queue.JoinAsync();
        await worker.FetchAsync();
        await using BrokerClient client = await queue.Cluster.ConnectAsync(Token);
        var describe = new DescribeShareGroupOffsetsRequest { Groups = { new() { GroupId = "empty", Topics = null } } };
        var reset = new AlterShareGroupOffsetsRequest { GroupId = "empty" };
        reset.Topics.Add(new() { TopicName = "empty", Partitions = { new() { StartOffset = 0 } } });

        Assert.Equal(0, (await client.Queues.ListOffsetsAsync("empty", Token))[0].StartOffset?.Value);
        Assert.Equal(-1, await StartAsync());
        await worker.Connection.AskAsync(reset, 0);
        Assert.Equal(0, await StartAsync());

        async Task<long> StartAsync() =>
            (await worker.Connection.AskAsync(describe, 1)).Groups[0].Topics[0].Partitions[0].StartOffset;
    }

    [Fact]
    public async Task Fetches_that_split_batches_return_each_record_once()
    {
        TestQueue queue = await CreateAsync("split");
        string[] values = [.. Enumerable.Range(0, 63).Select(i => $"v{i}")];
        foreach ((int index, string[] batch) in values.Chunk(7).Index())
            await queue.ProduceAsync((CompressionType)(index % 2), batch);
        using ShareWorker worker = await queue.JoinAsync();
        foreach (string[] expected in values.Chunk(3))
            Assert.Equal(expected, (await worker.ReceiveAsync(3)).Select(record => record.Value));
    }

    [Fact]
    public async Task An_expired_lock_wakes_another_member_and_cannot_be_acknowledged()
    {
        TestQueue queue = await CreateAsync("expiry", "share.record.lock.duration.ms=100");
        await queue.ProduceAsync(1);
        using ShareWorker slow = await queue.JoinAsync(), other = await queue.JoinAsync();
        Assert.Equal(ErrorCode.InvalidRecordState, await slow.AcknowledgeAsync(0, 0, Accept));
        await slow.ReceiveAsync(1);
        Assert.Equal(2, (await other.ReceiveAsync(1))[0].Count);
        Assert.Equal(ErrorCode.InvalidRecordState, await slow.AcknowledgeAsync(0, 0, Accept));
        Assert.Equal(3, (await other.ReceiveAsync(1))[0].Count);
    }

    [Fact]
    public async Task Sessions_check_epochs_and_release_on_close_and_disconnect()
    {
        TestQueue queue = await CreateAsync("sessions", "share.retry.backoff.ms=300000");
        await queue.ProduceAsync(2);
        using ShareWorker first = await queue.JoinAsync(), last = await queue.JoinAsync();
        await first.ReceiveAsync(2);
        Assert.Equal(ErrorCode.None, await first.AcknowledgeAsync(0, 1, Renew));
        Assert.Equal(ErrorCode.InvalidRequest, await first.AcknowledgeAsync(0, 1, Accept, Accept, Accept));
        first.Epoch = 0;
        Assert.Equal(ErrorCode.InvalidShareSessionEpoch, await first.AcknowledgeAsync(0, 1, Accept));
        Assert.Equal(ErrorCode.InvalidShareSessionEpoch, await first.AcknowledgeAsync(0, 1, Accept));
        first.Epoch = 0;
        Assert.Empty((await first.FetchAsync()).AcquiredRecords);
        first.Epoch = -1;
        Assert.Equal(ErrorCode.None, await first.AcknowledgeAsync(0, 0, Accept));
        first.Epoch = 1;
        Assert.Equal(ErrorCode.ShareSessionNotFound, await first.AcknowledgeAsync(1, 1, Accept));

        using (ShareWorker second = await queue.JoinAsync())
        {
            Assert.Equal(1, (await second.ReceiveAsync(1))[0].Offset);
            await second.Connection.SendAsync(second.NextFetch(1, int.MaxValue), 2);
        }

        Assert.Equal(3, (await last.ReceiveAsync(1))[0].Count);
    }

    [Theory]
    [InlineData(CompressionType.None)]
    [InlineData(CompressionType.Gzip)]
    [InlineData(CompressionType.Snappy)]
    [InlineData(CompressionType.Lz4)]
    [InlineData(CompressionType.Zstd)]
    public async Task Headers_delay_and_expire_records_without_blocking_others(CompressionType codec)
    {
        TestQueue queue = await CreateAsync($"delay-{codec}");
        using ShareWorker worker = await queue.JoinAsync();
        string large = new('x', codec == CompressionType.None ? 10 : 1_500_000);
        long due = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + 200;
        await queue.ProduceAsync(
            codec,
            $"{large} broker-delay-ms=3600000",
            $"soon broker-deliver-at={due}",
            "old broker-expires-at=1",
            "brief broker-ttl-ms=0",
            "now broker-ttl-ms=3600000 broker-deliver-at-home=x");

        Assert.Equal(["now", "soon"], (await worker.ReceiveAsync(2)).Select(record => record.Value).Order());
        Assert.InRange(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), due, long.MaxValue);
        Assert.Empty((await worker.FetchAsync()).AcquiredRecords);
        Assert.Equal(ErrorCode.InvalidRecord, await queue.TryProduceAsync(codec, $"{large} broker-ttl-ms=x"));
    }

    [Fact]
    public async Task Produce_rejects_malformed_headers_and_delays_beyond_retention()
    {
        TestQueue queue = await CreateAsync("malformed", "retention.ms=60000");
        string[] names = [QueueHeaders.Delay, QueueHeaders.DeliverAt, QueueHeaders.ExpiresAt, QueueHeaders.TimeToLive];
        string[] values = ["", "-1", "+1", "1.5", "5s", "1\0", "2030-01-01", "9999999999999999999"];
        foreach (string header in names.SelectMany(_ => values, (name, value) => $"{name}={value}")
            .Append("broker-delay-ms=60000").Append("broker-deliver-at=999999999999999999"))
        {
            Assert.Equal(ErrorCode.InvalidRecord, await queue.TryProduceAsync(default, "good", $"bad {header}"));
        }

        await queue.ProduceAsync(default, "good broker-delay-ms=50000");
    }

    [Theory]
    [InlineData("latest", 1)]
    [InlineData("by_duration:PT1H", 0)]
    public async Task The_first_fetch_applies_the_offset_reset(string reset, int expected)
    {
        TestQueue queue = await CreateAsync($"reset-{expected}", $"share.auto.offset.reset={reset}");
        await queue.ProduceAsync(1);
        using (ShareWorker first = await queue.JoinAsync())
            Assert.Equal(1 - expected, (await first.FetchAsync()).AcquiredRecords.Count);
        await queue.ProduceAsync(1);
        using ShareWorker worker = await queue.JoinAsync();
        Assert.Equal(expected, (await worker.ReceiveAsync(2 - expected)).Min(record => record.Offset));
    }

    [Theory]
    [InlineData("read_committed", "2")]
    [InlineData("read_uncommitted", "0 2 4")]
    public async Task The_isolation_level_decides_on_aborted_and_open_transactions(string level, string expected)
    {
        TestQueue queue = await CreateAsync(level, $"share.isolation.level={level}");
        await using BrokerClient client = await broker.Cluster.ConnectAsync(Token);
        await using Producer producer = client.CreateProducer(new() { TransactionalId = level });
        for (int i = 0; i < 3; i++)
        {
            var transaction = await producer.BeginTransactionAsync(Token);
            await producer.SendAsync(new ProducerRecord { Topic = level }, Token);
            if (i < 2)
                await (i == 0 ? transaction.AbortAsync() : transaction.CommitAsync(Token));
        }

        using ShareWorker worker = await queue.JoinAsync();
        var received = await worker.ReceiveAsync(expected.Split(' ').Length);
        Assert.Equal(expected, string.Join(' ', received.Select(record => record.Offset)));
        Assert.Empty((await worker.FetchAsync()).AcquiredRecords);
    }

    [Fact]
    public async Task Deleted_records_are_skipped_and_deleting_the_topic_ends_a_waiting_fetch()
    {
        TestQueue queue = await CreateAsync("deleted");
        await queue.ProduceAsync(10);
        using ShareWorker worker = await queue.JoinAsync();
        await worker.ReceiveAsync(2);
        await using BrokerClient client = await broker.Cluster.ConnectAsync(Token);
        await client.Admin.DeleteRecordsAsync(new TopicPartition(queue.Name, 0), new Offset(9), Token);
        Assert.Equal(ErrorCode.None, await worker.AcknowledgeAsync(0, 1, Release));
        Assert.Equal("v9", (await worker.ReceiveAsync(1))[0].Value);

        Task<ShareFetchResponse.PartitionData> waiting = worker.FetchAsync(1, int.MaxValue);
        await client.Admin.DeleteTopicAsync(queue.Name, Token);
        Assert.NotEqual(ErrorCode.None, (await waiting).ErrorCode);
        Assert.Equal(ErrorCode.UnknownTopicId, (await worker.FetchAsync()).ErrorCode);
    }

    [Fact]
    public async Task A_fetch_waits_for_its_minimum_bytes()
    {
        TestQueue queue = await CreateAsync("min-bytes");
        using ShareWorker worker = await queue.JoinAsync();
        await worker.FetchAsync();
        await queue.ProduceAsync(1);
        ShareFetchRequest request = worker.NextFetch(500, int.MaxValue);
        request.MinBytes = 1_000;
        Task<ShareFetchResponse> waiting = worker.Connection.AskAsync(request, 2);
        await queue.ProduceAsync(100);
        Assert.Equal(100, (await waiting).Responses[0].Partitions[0].AcquiredRecords[0].LastOffset);
    }

    [Fact]
    public async Task A_fetch_that_has_its_maximum_records_does_not_wait_for_its_minimum_bytes()
    {
        TestQueue queue = await CreateAsync("max-records");
        using ShareWorker worker = await queue.JoinAsync();
        await worker.FetchAsync();
        await queue.ProduceAsync(10);
        ShareFetchRequest request = worker.NextFetch(10, int.MaxValue);
        request.MinBytes = 1 << 20;

        ShareFetchResponse response = await worker.Connection.AskAsync(request, 2);

        Assert.Equal(9, response.Responses[0].Partitions[0].AcquiredRecords[0].LastOffset);
    }

    [Fact]
    public async Task Dead_letters_carry_their_origin_and_may_exceed_the_size_limit()
    {
        TestQueue dead = await CreateAsync("dead", "max.message.bytes=1000");
        TestQueue queue = await CreateAsync(
            "origin", "errors.deadletterqueue.topic.name=dead", "share.delivery.count.limit=2");
        string large = new('x', 400_000);
        await queue.ProduceAsync(default, "a broker-ttl-ms=0", "loop broker-dlq-hops=16", $"{large} trace=7", "c");
        using ShareWorker worker = await queue.JoinAsync(), reader = await dead.JoinAsync();
        await worker.ReceiveAsync(3);
        await worker.AcknowledgeAsync(1, 3, Reject, Reject, Release);
        await worker.ReceiveAsync(1);
        await worker.AcknowledgeAsync(3, 3, Release);

        var letters = await reader.ReceiveAsync(3);
        string[] names = ["topic", "partition", "offset", "group", "delivery-count", "reason", "hops"];
        Assert.Equal(
            ["origin 0 0 origin 0 expired 1", "origin 0 2 origin 1 rejected 1", "origin 0 3 origin 2 delivery-limit 1"],
            letters.Select(letter => string.Join(' ', names.Select(name => letter.Headers["broker-dlq-" + name]))));
        Assert.Equal((large, "7"), (letters[1].Value, letters[1].Headers["trace"]));
        Assert.Equal("0", letters[0].Headers["broker-dlq-original-broker-ttl-ms"]);
    }

    private Task<TestQueue> CreateAsync(string name, params string[] configs) =>
        TestQueue.CreateAsync(broker.Cluster, name, configs);

    public sealed class OneBroker : IAsyncLifetime
    {
        public TestCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Cluster = await TestCluster.StartAsync(1, Token);

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
