using System.Buffers;
using Broker.Client.Consuming;
using Broker.Model;
using Broker.Protocol.Records;
using Xunit;

namespace Broker.Client.Tests.Consuming;

public sealed class RecordReaderTests
{
    [Fact]
    public async Task Running_out_of_memory_while_decoding_skips_no_record()
    {
        TopicPartition partition = new("t", 0);
        ConsumerState state = new(TimeProvider.System);
        state.Assign([partition]);
        PartitionCursor cursor = state.CursorOf(partition);
        cursor.MoveTo(Offset.Zero);
        using FailingMemory second = new(Batch(5));
        cursor.Add(new FetchedBatches(Offset.Zero, Batch(2)));
        cursor.Add(new FetchedBatches(new Offset(2), second.Memory));
        second.Fails = true;
        RecordReader<byte[], byte[]> reader =
            new(ClientOptions.For("localhost:1"), new(), state, Serdes.Bytes, Serdes.Bytes);
        using CancellationTokenSource deadline = new(TimeSpan.FromSeconds(40));

        List<long> offsets = [];
        await Assert.ThrowsAsync<InsufficientMemoryException>(async () =>
        {
            await foreach (var batch in reader.ReadBatchesAsync(deadline.Token))
                offsets.AddRange(batch.Select(record => record.Offset.Value));
        });

        Assert.Equal([0L, 1L], offsets);
        Assert.Equal((new Offset(2), new Offset(2)), (cursor.Committable, cursor.FetchOffset));
    }

    private static byte[] Batch(int count)
    {
        using RecordBatchBuilder builder = new();
        for (int i = 0; i < count; i++)
            builder.Append(0, null, [1]);
        return builder.Build().ToArray();
    }

    private sealed class FailingMemory(byte[] bytes) : MemoryManager<byte>
    {
        public bool Fails { get; set; }

        public override Span<byte> GetSpan() => Fails ? throw new InsufficientMemoryException() : bytes;

        public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

        public override void Unpin() => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
        }
    }
}
