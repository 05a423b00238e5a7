using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// A partition's Raft snapshot: the committed entry after which the leader's log starts, and a checkpoint of the state,
/// which may be at a later index. The wire and disk formats are the same: magic, version, CRC-32C of the rest, the
/// indexes, offsets and terms, and the checkpoint's state. If the leader's log is compacted, the snapshot ends after
/// the compacted segments, and version 2 lists them.
/// </summary>
/// <param name="Index">The last included index. The log continues with the next entry.</param>
/// <param name="NextOffset">The offset of that next entry.</param>
/// <param name="Checkpoint">Committed state, at or after <paramref name="Index"/>.</param>
internal sealed record LogBase(
    LogIndex Index,
    Term Term,
    Offset NextOffset,
    LogIndex LogStartIndex,
    Offset LogStartOffset,
    LogCheckpoint Checkpoint)
{
    private const uint Magic = 0x53414242; // "BBAS"
    private const int SegmentsVersion = 2;
    private const int HeaderSize = 12;
    private const int FixedSize = HeaderSize + (5 * sizeof(long)) + (2 * sizeof(int));

    /// <summary>The compacted segments up to <see cref="Index"/>, which are copied as files. Usually empty.</summary>
    public ImmutableArray<BaseSegment> Segments { get; init; } = [];

    /// <summary>Where each term in those segments starts.</summary>
    public ImmutableArray<Epoch> Epochs { get; init; } = [];

    public byte[] ToBytes()
    {
        int version = Segments.IsEmpty ? FormatVersion.First : SegmentsVersion;
        byte[] before = version == FormatVersion.First ? [] : BaseSegment.ToBytes(Segments, Epochs);
        byte[] bytes = new byte[FixedSize + before.Length + Checkpoint.State.Length];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Magic);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(4), version);
        Span<byte> body = bytes.AsSpan(HeaderSize);
        BinaryPrimitives.WriteInt64LittleEndian(body, Index.Value);
        BinaryPrimitives.WriteInt64LittleEndian(body[8..], NextOffset.Value);
        BinaryPrimitives.WriteInt64LittleEndian(body[16..], LogStartIndex.Value);
        BinaryPrimitives.WriteInt64LittleEndian(body[24..], LogStartOffset.Value);
        BinaryPrimitives.WriteInt64LittleEndian(body[32..], Checkpoint.Index.Value);
        BinaryPrimitives.WriteInt32LittleEndian(body[40..], Term.Value);
        BinaryPrimitives.WriteInt32LittleEndian(body[44..], Checkpoint.Term.Value);
        before.CopyTo(body[48..]);
        Checkpoint.State.Span.CopyTo(body[(48 + before.Length)..]);
        uint checksum = version == FormatVersion.First
            ? Crc32C.Compute(body)
            : FormatVersion.ChecksumOf(version, body);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(8), checksum);
        return bytes;
    }

    /// <summary>False if the bytes are truncated, corrupt or of an unknown version.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out LogBase? found)
    {
        found = null;
        ReadOnlySpan<byte> span = bytes.Span;
        if (span.Length < FixedSize || BinaryPrimitives.ReadUInt32LittleEndian(span) != Magic)
            return false;
        int version = BinaryPrimitives.ReadInt32LittleEndian(span[4..]);
        uint checksum = BinaryPrimitives.ReadUInt32LittleEndian(span[8..]);
        ReadOnlySpan<byte> body = span[HeaderSize..];
        bool isWhole = version switch
        {
            FormatVersion.First => checksum == Crc32C.Compute(body),
            SegmentsVersion => checksum == FormatVersion.ChecksumOf(version, body),
            _ => false,
        };
        if (!isWhole)
            return false;

        int before = FixedSize;
        (ImmutableArray<BaseSegment> segments, ImmutableArray<Epoch> epochs) = version == SegmentsVersion
            ? BaseSegment.Read(span, ref before)
            : ([], []);
        found = new LogBase(
            new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(body)),
            new Term(BinaryPrimitives.ReadInt32LittleEndian(body[40..])),
            new Offset(BinaryPrimitives.ReadInt64LittleEndian(body[8..])),
            new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(body[16..])),
            new Offset(BinaryPrimitives.ReadInt64LittleEndian(body[24..])),
            new LogCheckpoint(
                new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(body[32..])),
                new Term(BinaryPrimitives.ReadInt32LittleEndian(body[44..])),
                bytes[before..]))
        {
            Segments = segments,
            Epochs = epochs,
        };
        return true;
    }
}
