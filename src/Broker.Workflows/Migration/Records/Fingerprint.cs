using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Broker.Client;

namespace Broker.Workflows.Migration.Records;

/// <summary>What a comparison keeps of a record.</summary>
/// <param name="Content">A hash of the key, the value and the headers.</param>
/// <param name="Key">A hash of the key; zero unless it was requested.</param>
/// <param name="Size">About the record's uncompressed size, in bytes.</param>
internal sealed record Fingerprint(
    long Offset, long Timestamp, UInt128 Content, UInt128 Key, bool IsTombstone, int Size)
{
    /// <summary>Compaction may remove such a record at any time.</summary>
    public bool IsKeyless { get; init; }

    public static Fingerprint Of(ConsumedRecord record, bool hashesKey, ArrayBufferWriter<byte> buffer)
    {
        buffer.ResetWrittenCount();
        Append(record.Key, record.Key is null);
        UInt128 key = hashesKey ? Hash() : 0;
        Append(record.Value, record.Value is null);
        foreach ((string name, byte[]? value) in record.Headers)
        {
            Append(MemoryMarshal.AsBytes(name.AsSpan()), isNull: false);
            Append(value, value is null);
        }

        long time = record.Timestamp.ToUnixTimeMilliseconds();
        return new(record.Offset.Value, time, Hash(), key, record.Value is null, buffer.WrittenCount)
        {
            IsKeyless = record.Key is null,
        };

        void Append(ReadOnlySpan<byte> bytes, bool isNull)
        {
            BinaryPrimitives.WriteInt32LittleEndian(buffer.GetSpan(sizeof(int)), isNull ? -1 : bytes.Length);
            buffer.Advance(sizeof(int));
            buffer.Write(bytes);
        }

        UInt128 Hash()
        {
            Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
            SHA256.HashData(buffer.WrittenSpan, hash);
            return BinaryPrimitives.ReadUInt128LittleEndian(hash);
        }
    }

    /// <summary>MirrorMaker gives a record without a timestamp the current time.</summary>
    public bool Matches(Fingerprint copy) => Content == copy.Content && (Timestamp == copy.Timestamp || Timestamp < 0);
}
