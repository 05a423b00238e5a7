using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Compression;
using Broker.Protocol.Records;
using Broker.Server.Configuration;
using Broker.Server.Partitions;
using Xunit;

namespace Broker.Server.Tests.Partitions;

public sealed class BatchIntakeTests
{
    private static readonly ResourceLimits SmallHeap = new(192 << 20, 1024);

    [Theory]
    [InlineData(CompressionType.None, -1, false)]
    [InlineData(CompressionType.Gzip, -1, false)]
    [InlineData(CompressionType.Snappy, 1, false)]
    [InlineData(CompressionType.Lz4, long.MaxValue, false)]
    [InlineData(CompressionType.Zstd, 77, true)]
    public async Task Lookups_use_the_records_whatever_the_header_says(CompressionType codec, long max, bool appendTime)
    {
        using PartitionBench bench = Leader(TopicSettings.Default);
        byte[] batch = Batch(codec, 1, [1, 9, 5, 9, 3]);
        if (appendTime)
            RecordBatchStamp.StampLogAppendTime(batch, max);
        else
            RecordBatchStamp.StampMaxTimestamp(batch, max);
        await CommitAsync(bench, bench.SendAsync(batch));

        foreach (long query in (long[])[-3, 2])
        {
            OffsetOutcome found = await bench.Partition.LookUpAsync(query, new Term(1), readCommitted: false);
            Assert.Equal((1, 9), (found.Offset.Value, found.Timestamp));
        }
    }

    [Theory]
    [InlineData(false, PartitionFault.InvalidTimestamp, new[] { 0, 4 })]
    [InlineData(true, PartitionFault.None, null)]
    internal async Task Timestamp_limits_apply_to_create_time(bool appendTime, PartitionFault fault, int[]? rejected)
    {
        using PartitionBench bench = Leader(TopicSettings.Default with
        {
            TimestampBeforeMaxMs = 10,
            TimestampAfterMaxMs = 20,
            LogAppendTime = appendTime,
        });
        long now = bench.Time.GetUtcNow().ToUnixTimeMilliseconds();
        byte[] batch = Batch(CompressionType.Gzip, 1, [now - 11, now - 10, -1, now + 20, now + 21]);

        ProduceOutcome outcome = await CommitAsync(bench, bench.SendAsync(batch));

        Assert.Equal(fault, outcome.Fault);
        Assert.Equal(rejected, outcome.RecordErrors?.Select(error => error.Index));
    }

    [Fact]
    public async Task Each_null_key_in_a_compacted_topic_is_reported()
    {
        using PartitionBench bench = Leader(TopicSettings.Default with { Compacts = true });
        ProduceOutcome outcome = await bench.SendAsync(Batch(CompressionType.Lz4, 1, [1, 2, 3]));
        Assert.Equal([0, 1, 2], outcome.RecordErrors!.Select(error => error.Index));
    }

    [Fact]
    public async Task A_small_batch_does_not_overtake_one_that_is_slow_to_decompress()
    {
        using PartitionBench bench = Leader(TopicSettings.Default);
        byte[] small = Batch(CompressionType.None, 1, [1]);
        var resume = new TaskCompletionSource();
        await bench.BlockDecompressionAsync(resume.Task);
        Task<ProduceOutcome> first = bench.SendAsync(Batch(CompressionType.Gzip, 20 << 20, [1]));
        Task<ProduceOutcome> second = CommitAsync(bench, bench.SendAsync(small));
        resume.SetResult();

        Assert.Equal(1, (await second).BaseOffset.Value);
        Assert.Equal(0, (await first).BaseOffset.Value);
    }

    [Theory]
    [InlineData(CompressionType.None, "producer", "replicates at most 8388608")]
    [InlineData(CompressionType.Snappy, "producer", "decompress to more than 4194304")]
    [InlineData(CompressionType.Gzip, "zstd", "decompress to more than 4194304")]
    public async Task A_batch_too_large_for_the_heap_is_rejected(CompressionType codec, string stored, string reason)
    {
        using PartitionBench bench = Leader(
            TopicSettings.Default with { MaxMessageBytes = 100_000_000, CompressionType = stored });
        ProduceOutcome outcome = await bench.SendAsync(Batch(codec, 9 << 20, [1]));
        Assert.Equal(PartitionFault.BatchTooLarge, outcome.Fault);
        Assert.Contains(reason, outcome.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("gzip", 1, 9)]
    [InlineData("lz4", 9, 17)]
    [InlineData("zstd", -131072, 22)]
    public async Task A_higher_compression_level_stores_fewer_bytes(string codec, int low, int high)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(1, null, new Random(1).GetItems("abcd"u8, 50_000));
        byte[] batch = builder.Build().ToArray();
        Assert.InRange(await StoredBytesAsync(high), 1, await StoredBytesAsync(low) - 1);

        async Task<long> StoredBytesAsync(int level)
        {
            using PartitionBench bench = Leader(
                TopicSettings.Default with { CompressionType = codec, CompressionLevel = level });
            await CommitAsync(bench, bench.SendAsync(batch));
            return (await bench.FetchAsync(0)).Bytes;
        }
    }

    private static PartitionBench Leader(TopicSettings settings)
    {
        var bench = new PartitionBench(settings, limits: SmallHeap);
        bench.Group.Lead(term: 1);
        return bench;
    }

    private static async Task<ProduceOutcome> CommitAsync(PartitionBench bench, Task<ProduceOutcome> outcome)
    {
        await bench.DrainDecompressionAsync();
        bench.Group.TakeProposals();
        bench.Group.CommitAll();
        return await outcome;
    }

    private static byte[] Batch(CompressionType codec, int valueBytes, long[] timestamps)
    {
        using var builder = new RecordBatchBuilder(codec);
        foreach (long timestamp in timestamps)
            builder.Append(timestamp, null, new byte[valueBytes]);
        return builder.Build().ToArray();
    }
}
