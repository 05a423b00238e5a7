using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Records;
using Broker.Storage;

namespace Broker.Server.Partitions;

/// <summary>Recompresses a batch with its topic's codec. Runs on the caller's thread.</summary>
internal static class BatchRecoding
{
    /// <summary>Parses compression.type. Returns null if batches keep the producer's codec.</summary>
    public static CompressionType? CodecOf(string compressionType) => compressionType switch
    {
        "producer" => null,
        "uncompressed" => CompressionType.None,
        "gzip" => CompressionType.Gzip,
        "snappy" => CompressionType.Snappy,
        "lz4" => CompressionType.Lz4,
        "zstd" => CompressionType.Zstd,
        _ => throw new ArgumentOutOfRangeException(nameof(compressionType), compressionType, "not a compression type"),
    };

    /// <summary>The codec to recompress the batch with, or null if it is stored as it is.</summary>
    public static CompressionType? TargetOf(ReadOnlySpan<byte> batch, TopicSettings settings) =>
        CodecOf(settings.CompressionType) is { } codec && batch.Length >= RecordBatchLayout.HeaderSize
            && codec != RecordBatchHeader.Read(batch).Attributes.Compression ? codec : null;

    /// <summary>
    /// Recompresses the batch into a new buffer, with space in front for the frame header. The caller releases the
    /// buffer, and must check the size of the result.
    /// </summary>
    /// <exception cref="ProtocolException">The records cannot be decompressed, or exceed the limit.</exception>
    public static ProduceBatch Recode(in ProduceBatch batch, CompressionType codec, int? level, in BatchRules rules)
    {
        using var bytes = new BoundedBuffer(int.MaxValue);
        ReadOnlyMemory<byte> source = batch.Buffer.Memory.Slice(batch.Start, batch.Length);
        RecordBatchRecoder.Recode(source, codec, level, Math.Max(rules.MaxInflatedBytes, batch.Length), bytes);
        SharedBuffer buffer = SharedBuffer.Rent(EntryFrame.HeaderSize + bytes.WrittenCount);
        bytes.WrittenSpan.CopyTo(buffer.Span[EntryFrame.HeaderSize..]);
        return batch with
        {
            Buffer = buffer,
            Start = EntryFrame.HeaderSize,
            Length = bytes.WrittenCount,
            Exclusive = true,
        };
    }
}
