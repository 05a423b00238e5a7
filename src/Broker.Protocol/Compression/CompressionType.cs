namespace Broker.Protocol.Compression;

/// <summary>The compression codec of a record batch. The values are those of the Kafka protocol.</summary>
public enum CompressionType : byte
{
    None = 0,
    Gzip = 1,
    Snappy = 2,
    Lz4 = 3,
    Zstd = 4,
}
