using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

public sealed class SendingTests(SharedCluster shared) : ClusterTest(shared)
{
    [Theory]
    [InlineData(64 << 20)]
    [InlineData(16 << 10)]
    public async Task Unawaited_sends_keep_call_order_and_the_bytes_at_the_time_of_the_call(int bufferBytes)
    {
        await FillAsync(1, 0);
        await using Producer producer = Client.CreateProducer(new() { BufferBytes = bufferBytes, BatchBytes = 16384 });
        byte[] bytes = new byte[4];
        List<Task<RecordPosition>> sent = [];
        for (int i = 0; i < 5000; i++)
        {
            BitConverter.TryWriteBytes(bytes, i);
            List<KeyValuePair<string, byte[]?>> headers = [new("h", bytes)];
            sent.Add(producer.SendAsync(new() { Topic = Topic, Key = bytes, Value = bytes, Headers = headers }, Token));
            headers.Clear();
        }

        await producer.FlushAsync(Token);

        Assert.All(sent, task => Assert.True(task.IsCompletedSuccessfully));
        var read = await ReadAllAsync<byte[], byte[]>(Topic);
        Assert.Equal(Numbers(0, 5000), read.Select(record => BitConverter.ToInt32(record.Value)));
        Assert.All(read, record => Assert.Equal([record.Value, record.Value], [record.Key, record.Headers[0].Value]));
    }

    [Fact]
    public async Task The_ambiguous_empty_memory_is_refused_as_a_value_and_is_no_key()
    {
        await FillAsync(1, 0);
        await using Producer raw = Client.CreateProducer();
        await using var typed = Client.CreateProducer<int, ReadOnlyMemory<byte>>();
        ReadOnlyMemory<byte> ambiguous = ReadOnlyMemory<byte>.Empty;
        ProducerRecord empty = new() { Topic = Topic, Key = ProducerRecord.Empty, Value = ProducerRecord.Empty };
        await raw.SendAsync(empty, Token);
        await raw.SendAsync(ProducerRecord.Tombstone(Topic, new byte[1]), Token);
        await typed.SendAsync(Topic, 1, ProducerRecord.Empty, Token);
        await typed.SendAsync(new(Topic, 1, default) { AsTombstone = true }, Token);

        await Assert.ThrowsAsync<ArgumentException>(() => raw.SendAsync(empty with { Value = ambiguous }, Token));
        await Assert.ThrowsAsync<ArgumentException>(() => typed.SendAsync(Topic, 1, ambiguous, Token));
        await raw.SendAsync(empty with { Key = ambiguous }, Token);
        await raw.SendAsync(empty with { Key = ambiguous }, Token);

        Assert.Single(Log.Containing("sent as a null key"));
        Assert.Equal(
            [(true, false), (true, true), (true, false), (true, true), (false, false), (false, false)],
            (await ReadAllAsync<byte[], byte[]>(Topic)).Select(record => (record.HasKey, record.IsTombstone)));
    }

    [Fact]
    public async Task Records_without_a_key_are_spread_batch_by_batch()
    {
        await FillAsync(3, 0);
        await using var producer = Client.CreateProducer<string, int>();
        foreach (int value in Numbers(0, 6))
            await producer.SendBatchAsync([new(Topic, null, value)], Token);

        var records = await ReadAllAsync<string, int>(Topic);
        Assert.Equal([2, 2, 2], records.CountBy(record => record.Partition).Select(each => each.Value));
    }

    [Fact]
    public async Task Every_concurrent_flush_throws_the_failure_of_a_posted_record()
    {
        await FillAsync(1, 0);
        await using var producer = Client.CreateProducer<string, int>(new() { Linger = TimeSpan.FromMinutes(1) });
        KeyValuePair<string, byte[]?>[] invalid = [new("broker-delay-ms", [.. "soon"u8])];

        // Each flush first waits for this record's topic, so none can finish before all have begun.
        using CancellationTokenSource cancel = new();
        Task gate = producer.SendAsync(Topic + "-missing", null, 0, cancel.Token);
        await producer.PostAsync(new(Topic, null, 1) { Headers = invalid }, Token);
        Task[] flushes = [producer.FlushAsync(Token), producer.FlushAsync(Token), producer.FlushAsync(Token)];
        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => gate);
        await Assert.AllAsync(flushes, flush => Assert.ThrowsAsync<RequestException>(() => flush));
        await producer.FlushAsync(Token);
    }

    [Fact]
    public async Task Null_and_empty_stay_distinct()
    {
        await FillAsync(1, 0);
        byte[]?[] values = [null, [], [1]];
        await using (Producer producer = Client.CreateProducer())
        {
            foreach (byte[]? v in values)
            {
                ProducerRecord record = new() { Topic = Topic, Key = v, Headers = [new("h", v)] };
                _ = producer.SendAsync(v is null ? record : record with { Value = v }, Token);
            }
        }

        await using var typed = Client.CreateProducer<byte[], ReadOnlyMemory<byte>>();
        foreach (byte[]? v in values)
            await typed.SendAsync(new(Topic, v, v) { Headers = [new("h", v)], AsTombstone = v is null }, Token);

        var read = await ReadAllAsync<byte[]?, byte[]?>(Topic);
        Assert.Equal([.. values, .. values], read.Select(record => record.Key));
        Assert.Equal([.. values, .. values], read.Select(record => record.Value));
        Assert.Equal([.. values, .. values], read.Select(record => record.Headers[0].Value));
    }

    [Theory]
    [InlineData(CompressionType.None)]
    [InlineData(CompressionType.Gzip)]
    [InlineData(CompressionType.Snappy)]
    [InlineData(CompressionType.Lz4)]
    [InlineData(CompressionType.Zstd)]
    public async Task A_batch_over_the_topic_limit_is_split_and_only_the_oversized_record_fails(CompressionType codec)
    {
        TopicSettings small = new() { Configs = new Dictionary<string, string?> { ["max.message.bytes"] = "2000" } };
        await Cluster.CreateTopicAsync(Topic, small with { Partitions = 1 }, Token);
        await using var producer = Client.CreateProducer<byte[], int>(new() { Compression = codec });
        byte[] large = new byte[5000];
        new Random(1).NextBytes(large);
        foreach (int value in Numbers(0, 100))
            await producer.PostAsync(Topic, value == 40 ? large : null, value, Token);

        RequestException error = await Assert.ThrowsAsync<RequestException>(() => producer.FlushAsync(Token));

        Assert.Equal((ErrorCode.MessageTooLarge, false), (error.Code, error.MayHaveBeenWritten));
        Assert.Equal(Numbers(0, 100).Except([40]), await ValuesAsync(Topic));
    }

    [Theory]
    [InlineData("two words")]
    [InlineData("")]
    [InlineData("..")]
    public async Task An_invalid_topic_name_fails_without_waiting(string topic)
    {
        await using var producer = Client.CreateProducer<string, int>();

        Task sent = producer.SendAsync(topic, null, 1, Token);

        Assert.True(sent.IsFaulted);
        Assert.Equal(ErrorCode.InvalidTopicException, (await Assert.ThrowsAsync<RequestException>(() => sent)).Code);
    }

    [Fact]
    public async Task A_missing_topic_blocks_no_other_and_a_cancelled_record_is_not_sent()
    {
        await FillAsync(1, 0);
        await using var producer = Client.CreateProducer<string, int>();
        using CancellationTokenSource cancel = new();
        Task kept = producer.SendAsync(Topic + "-late", null, 1, Token);
        Task cancelled = producer.SendAsync(Topic + "-late", null, 2, cancel.Token);

        await producer.SendAsync(Topic, null, 3, Token);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await Cluster.CreateTopicAsync(Topic + "-late", 1, Token);
        await Task.WhenAll(kept, producer.FlushAsync(Token));

        Assert.Equal(1, Assert.Single(await ValuesAsync(Topic + "-late")));
    }

    [Theory]
    [InlineData(KeyHash.Crc32, Confluent.Kafka.Partitioner.ConsistentRandom)]
    [InlineData(KeyHash.Murmur2, Confluent.Kafka.Partitioner.Murmur2Random)]
    public async Task Keys_go_where_librdkafka_puts_them(KeyHash hash, Confluent.Kafka.Partitioner partitioner)
    {
        await FillAsync(7, 0);
        Confluent.Kafka.ProducerConfig config =
            new() { BootstrapServers = Cluster.BootstrapServers, Partitioner = partitioner };
        using var theirs = new Confluent.Kafka.ProducerBuilder<string, int>(config).Build();
        await using var ours = Client.CreateProducer<string, int>(new() { KeyHash = hash });
        string[] keys = [.. Numbers(0, 50).Select(number => $"clé-{number * number}")];

        var expected = await Task.WhenAll(keys.Select(key => theirs.ProduceAsync(Topic, new() { Key = key }, Token)));
        var actual = await Task.WhenAll(keys.Select(key => ours.SendAsync(Topic, key, 0, Token)));

        Assert.Equal(expected.Select(each => each.Partition.Value), actual.Select(each => each.Partition.Partition));
    }

    [Fact]
    public async Task A_custom_partitioner_is_used_and_checked()
    {
        await FillAsync(3, 0);
        await using var producer = Client.CreateProducer<string, int>(new() { Partitioner = new ByKeyLength() });

        Assert.Equal(new TopicPartition(Topic, 2), (await producer.SendAsync(Topic, "ab", 0, Token)).Partition);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => producer.SendAsync(Topic, "abc", 0, Token));
    }

    [Fact]
    public async Task The_batch_calls_allocate_nothing_per_record()
    {
        const int count = 2000;
        await FillAsync(1, 0);
        await using var producer = Client.CreateProducer<int, byte[]>();
        await using var consumer = Client.CreateConsumer(
            new() { MaxBatchRecords = count }, Serdes.Int32, Serdes.PooledMemory);
        ProducerRecord<int, byte[]>[] records = [.. Numbers(0, count).Select(Record)];
        long sending = long.MaxValue, reading = long.MaxValue;

        // The best round counts, because the first ones fill the buffer pools.
        for (int round = 0; round < 20; round++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            Task sent = producer.SendBatchAsync(records, Token);
            sending = Math.Min(sending, GC.GetAllocatedBytesForCurrentThread() - before);
            await sent;
        }

        await consumer.AssignAsync([First], Token);
        await using var batches = consumer.ReadBatchesAsync(Token).GetAsyncEnumerator(Token);
        for (int round = 0; round < 20; round++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            ValueTask<bool> next = batches.MoveNextAsync();
            long bytes = next.IsCompleted ? GC.GetAllocatedBytesForCurrentThread() - before : long.MaxValue;
            reading = await next && batches.Current.Count == count ? Math.Min(reading, bytes) : reading;
            Assert.All(batches.Current, record => Assert.Equal(record.Key, BitConverter.ToInt32(record.Value.Span)));
        }

        // The smallest object takes 24 bytes.
        Assert.InRange(sending / count, 0, 2);
        Assert.InRange(reading / count, 0, 2);

        ProducerRecord<int, byte[]> Record(int key) => new(Topic, key, BitConverter.GetBytes(key));
    }

    private sealed class ByKeyLength : IPartitioner
    {
        public int Partition(string topic, ReadOnlyMemory<byte>? key, int partitionCount) => key!.Value.Length;
    }
}
