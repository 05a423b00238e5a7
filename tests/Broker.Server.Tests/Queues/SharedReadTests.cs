using Broker.Protocol.Compression;
using Broker.Protocol.Records;
using Broker.Server.Configuration;
using Broker.Server.Queues;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests.Queues;

public sealed class SharedReadTests
{
    private const int Spare = 1 << 20;

    private static readonly QueueResources Resources = new()
    {
        Limits = ResourceLimits.Unlimited,
        Cluster = null!,
        Options = null!,
        Discards = null!,
        Deadlines = null!,
        Decompression = null!,
        DeadLetters = null!,
        Traffic = null!,
        Logger = null!,
        Budgets = null!,
    };

    private readonly MemoryBudget _budget = new(4 * Spare);

    [Fact]
    public async Task A_batch_is_decompressed_once_and_charged_until_the_last_release()
    {
        SharedRead read = NewRead();
        byte[] batch = Batch();

        ReadOnlyMemory<byte>? first = await read.DecompressAsync(batch, 0, Spare, Resources);
        Assert.InRange(_budget.Used, first!.Value.Length, Spare);
        Assert.True(first.Value.Equals((await read.DecompressAsync(batch, 0, Spare, Resources))!.Value));

        read.Retain().Release();
        Assert.NotEqual(0, _budget.Used);
        read.Release();
        Assert.Equal(0, _budget.Used);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(100_000)]
    public async Task A_batch_that_exceeds_the_spare_memory_stays_compressed(int spare)
    {
        Assert.Null(await NewRead().DecompressAsync(Batch(), 0, spare, Resources));
        Assert.Equal(0, _budget.Used);
    }

    [Fact]
    public async Task Decompression_stops_when_other_reads_have_taken_the_memory()
    {
        _budget.Reserve(2 * Spare);
        Assert.Null(await NewRead().DecompressAsync(Batch(), 0, Spare, Resources));
        Assert.Equal(2 * Spare, _budget.Used);
    }

    [Theory]
    [InlineData(RecordBatchLayout.RecordCount + 3)]
    [InlineData(RecordBatchLayout.HeaderSize)]
    public async Task A_malformed_batch_stays_compressed(int position)
    {
        byte[] batch = Batch();
        batch[position]--;

        Assert.Null(await NewRead().DecompressAsync(batch, 0, Spare, Resources));
        Assert.Equal(0, _budget.Used);
    }

    private static byte[] Batch()
    {
        using var batch = new RecordBatchBuilder(CompressionType.Zstd);
        for (int i = 0; i < 100; i++)
            batch.Append(0, new byte[1], new byte[1000], []);
        return batch.Build().ToArray();
    }

    private SharedRead NewRead() => new(new LogSlices { Budget = _budget }, 0, committedOnly: false);
}
