using System.Buffers;
using System.Buffers.Binary;
using Broker.Protocol.Compression;
using Broker.Protocol.Records;
using K4os.Compression.LZ4.Streams;
using Xunit;

namespace Broker.Protocol.Tests.Records;

public sealed class CompressedBatchTests
{
    private static readonly BatchRules Rules = new(8 << 20, OpenCompressed: true);

    public static TheoryData<CompressionType> Codecs =>
        [CompressionType.Gzip, CompressionType.Snappy, CompressionType.Lz4, CompressionType.Zstd];

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Every_truncation_of_the_stream_is_rejected(CompressionType codec)
    {
        byte[] batch = Batch(codec, records: 5, valueBytes: 40);
        Assert.Null(Validate(batch).Message);
        for (int length = RecordBatchLayout.HeaderSize; length < batch.Length; length++)
            Assert.Equal((length, BatchFault.InvalidRecord), (length, Validate(batch[..length]).Fault));
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Garbage_is_rejected(CompressionType codec)
    {
        byte[] batch = Batch(codec, records: 5, valueBytes: 40);
        new Random(1).NextBytes(batch.AsSpan(RecordBatchLayout.HeaderSize));
        Assert.Equal(BatchFault.InvalidRecord, Validate(batch).Fault);
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Records_and_trailers_may_span_any_buffer_boundary(CompressionType codec)
    {
        Assert.Equal(100_999, Validate(Batch(codec, records: 100_000, valueBytes: 3)).MaxTimestamp);
        foreach (int size in Enumerable.Range(8_130, 70).Concat(Enumerable.Range(65_470, 70)))
            Assert.Null(Validate(Batch(codec, records: 1, size)).Message);
    }

    [Theory]
    [InlineData(false, BatchFault.None)]
    [InlineData(true, BatchFault.InvalidRecord)]
    internal void Lz4_blocks_must_be_independent(bool linked, BatchFault expected)
    {
        var frame = new ArrayBufferWriter<byte>();
        frame.Write(Batch(CompressionType.Lz4, 200, 1000).AsSpan(0, RecordBatchLayout.HeaderSize));
        LZ4Frame.Encode(
            Batch(CompressionType.None, 200, 1000).AsSpan(RecordBatchLayout.HeaderSize),
            frame,
            new LZ4EncoderSettings { ChainBlocks = linked, BlockChecksum = true, ContentChecksum = true });
        Assert.Equal(expected, Validate(frame.WrittenSpan.ToArray()).Fault);
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void A_record_larger_than_the_buffer_is_streamed_unless_it_is_one_snappy_block(CompressionType codec)
    {
        using var builder = new RecordBatchBuilder(codec);
        builder.Append(1, null, new byte[20 << 20]);
        ReadOnlyMemory<byte> batch = builder.Build();

        BatchVerdict streamed = RecordBatchValidator.Validate(batch, Rules with { MaxBufferBytes = 8 << 20 });
        BatchVerdict limited = RecordBatchValidator.Validate(batch, Rules with { MaxInflatedBytes = 8 << 20 });

        Assert.Equal(codec != CompressionType.Snappy, streamed.IsValid);
        Assert.True(limited.ExceedsDecompressionLimit);
    }

    [Theory]
    [InlineData(1, BatchFault.None)]
    [InlineData(0, BatchFault.InvalidRecord)]
    internal void An_lz4_match_must_refer_to_earlier_bytes(byte offset, BatchFault expected)
    {
        // One record of 47 bytes: 16 literals, a match of 19 within its value, and 12 literals.
        byte[] record = Batch(CompressionType.None, 1, 40)[RecordBatchLayout.HeaderSize..];
        byte[] block = [0xFF, 1, .. record[..16], offset, 0, 0, 0xC0, .. record[^12..]];
        byte[] headers = Batch(CompressionType.Lz4, 1, 40)[..(RecordBatchLayout.HeaderSize + 7)];

        Assert.Equal(expected, Validate([.. headers, (byte)block.Length, 0, 0, 0, .. block, 0, 0, 0, 0]).Fault);
    }

    /// <summary>Validates the bytes with a matching length and checksum, and the max timestamp unset.</summary>
    private static BatchVerdict Validate(byte[] batch)
    {
        BinaryPrimitives.WriteInt32BigEndian(
            batch.AsSpan(RecordBatchLayout.BatchLength), batch.Length - RecordBatchLayout.LogOverhead);
        RecordBatchStamp.StampMaxTimestamp(batch, -1);
        return RecordBatchValidator.Validate(batch, Rules);
    }

    private static byte[] Batch(CompressionType codec, int records, int valueBytes)
    {
        byte[] value = new byte[valueBytes];
        new Random(valueBytes).NextBytes(value);
        using var builder = new RecordBatchBuilder(codec);
        for (int i = 0; i < records; i++)
            builder.Append(1000 + i, null, value);
        return builder.Build().ToArray();
    }
}
