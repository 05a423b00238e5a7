using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Reading;
using Broker.Server.Queues;
using Broker.Server.Tests.Partitions;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests.Compaction;

/// <summary>Reads of a log with offsets 0 to 2, whose last batches compaction has removed.</summary>
public sealed class TrailingGapTests
{
    [Theory]
    [InlineData(1, 0, 1000, "0:1 2:0")]
    [InlineData(1, 0, 1, "0:1")]
    [InlineData(1, 1, 1, "2:0")]
    [InlineData(1, 2, 1000, "2:0")]
    [InlineData(1, 3, 1000, "")]
    [InlineData(0, 0, 1000, "2:0")]
    [InlineData(3, 0, 1000, "0:1 1:1 2:1")]
    public async Task A_read_reaches_the_end_offset(int kept, int from, int maxBytes, string batches)
    {
        using PartitionBench bench = await FillAsync(new());
        bench.Group.Compact(new KeepBelow(kept, keepsLast: false));

        Assert.Equal(batches, await ReadAsync(bench, from, maxBytes));
        Assert.Equal(batches, await ReadAsync(bench, from, maxBytes, readCommitted: true));
    }

    [Fact]
    public async Task A_gap_in_remote_storage_is_passed_too()
    {
        using PartitionBench bench = await FillAsync(new(TopicSettings.Default, remote: new NoRecords()));
        bench.Group.EvictedBelow = new(3);

        Assert.Equal("2:0", await ReadAsync(bench, 0, 1000));
    }

    [Fact]
    public async Task A_pass_without_new_records_keeps_the_last_batch()
    {
        using PartitionBench bench = await FillAsync(new());
        bench.Group.Compact(new KeepBelow(0, keepsLast: true));
        bench.Group.Compact(new KeepBelow(0, keepsLast: true));

        Assert.Equal("2:1", await ReadAsync(bench, 0, 1000));
    }

    private static async Task<PartitionBench> FillAsync(PartitionBench bench)
    {
        bench.Group.Lead(term: 1);
        for (int i = 0; i < 3; i++)
            await bench.StoreAsync();
        return bench;
    }

    /// <summary>The last offset and the record count of each batch.</summary>
    private static async Task<string> ReadAsync(PartitionBench bench, int from, int bytes, bool readCommitted = false)
    {
        using var read = new LogSlices();
        FetchPosition position = new(new(from), new(-1), new(-1), readCommitted);
        Assert.Equal(PartitionFault.None, (await bench.Partition.ReadAsync(position, bytes, true, read)).Fault);
        return string.Join(' ', StoredBatches.In(read).Select(batch =>
        {
            RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
            Assert.Equal(Crc32C.Compute(batch.Span[RecordBatchLayout.Attributes..]), header.Crc);
            Assert.Equal(1, header.LeaderEpoch);
            return $"{header.LastOffset.Value}:{header.RecordCount}";
        }));
    }

    private sealed class KeepBelow(int offset, bool keepsLast) : ICompactionPolicy
    {
        public bool TryMap(in LogEntry entry) => true;

        public CompactionVerdict Clean(in LogEntry entry, bool isLast) =>
            entry.Offset.Value < offset || (isLast && keepsLast) ? CompactionVerdict.Keep : CompactionVerdict.Drop;

        public void Dispose()
        {
        }
    }

    private sealed class NoRecords : IRemoteReads
    {
        public RemoteOutcome Read(IRemoteLog log, in ReadRange range, LogSlices into) =>
            new() { Next = log.LocalStart };

        public RemoteOutcome FindBlock(IRemoteLog log, long timestamp, Offset from) => new() { Next = log.LocalStart };

        public RemoteOutcome FindMaxTimestamp(IRemoteLog log, Offset from) => new() { MaxTimestamp = -1 };
    }
}
