using System.Buffers.Binary;
using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Identifies a compacted segment that is part of a snapshot. The four values determine its content: compaction changes
/// the generation, and a truncation changes the header.
/// </summary>
/// <param name="Length">The length of the file.</param>
/// <param name="Checksum">The checksum of its header.</param>
internal readonly record struct BaseSegment(LogIndex FirstIndex, int Generation, long Length, uint Checksum)
{
    private const int Size = 24;
    private const int EpochSize = 20;

    internal string Name => Segment.NameOf(FirstIndex, Generation) + Segment.LogSuffix;

    /// <summary>The position of the first frame, from the verified first piece of a segment.</summary>
    public static int FramesStartIn(ReadOnlySpan<byte> piece) => SegmentHeader.SizeIn(piece);

    /// <summary>The segment's last entry that compaction has passed over, from its verified first piece.</summary>
    public static LogIndex CompactedUpToIn(ReadOnlySpan<byte> piece) =>
        SegmentHeader.CleanedIn(piece) is { } range ? LogIndex.Min(range.CleanTo, range.LastIndex) : LogIndex.Zero;

    internal static BaseSegment Of(Segment segment) =>
        new(segment.FirstIndex, segment.Header.Generation, segment.Length, segment.Header.Checksum);

    /// <summary>Encodes the two counts, then the segments, then the epochs.</summary>
    internal static byte[] ToBytes(ImmutableArray<BaseSegment> segments, ImmutableArray<Epoch> epochs)
    {
        byte[] bytes = new byte[(2 * sizeof(int)) + (segments.Length * Size) + (epochs.Length * EpochSize)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, segments.Length);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(4), epochs.Length);
        Span<byte> at = bytes.AsSpan(8);
        foreach (BaseSegment segment in segments)
        {
            BinaryPrimitives.WriteInt64LittleEndian(at, segment.FirstIndex.Value);
            BinaryPrimitives.WriteInt64LittleEndian(at[8..], segment.Length);
            BinaryPrimitives.WriteInt32LittleEndian(at[16..], segment.Generation);
            BinaryPrimitives.WriteUInt32LittleEndian(at[20..], segment.Checksum);
            at = at[Size..];
        }

        foreach (Epoch epoch in epochs)
        {
            BinaryPrimitives.WriteInt64LittleEndian(at, epoch.FirstIndex.Value);
            BinaryPrimitives.WriteInt64LittleEndian(at[8..], epoch.FirstOffset.Value);
            BinaryPrimitives.WriteInt32LittleEndian(at[16..], epoch.Term.Value);
            at = at[EpochSize..];
        }

        return bytes;
    }

    /// <summary>Decodes bytes whose checksum is already verified, and advances the position past them.</summary>
    internal static (ImmutableArray<BaseSegment> Segments, ImmutableArray<Epoch> Epochs) Read(
        ReadOnlySpan<byte> bytes, ref int position)
    {
        ReadOnlySpan<byte> at = bytes[position..];

        // A count that exceeds the bytes fails in the loops below, instead of exhausting the heap here.
        var segments = new BaseSegment[Math.Min(BinaryPrimitives.ReadInt32LittleEndian(at), at.Length)];
        var epochs = new Epoch[Math.Min(BinaryPrimitives.ReadInt32LittleEndian(at[4..]), at.Length)];
        at = at[8..];
        for (int i = 0; i < segments.Length; i++, at = at[Size..])
        {
            segments[i] = new BaseSegment(
                new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(at)),
                BinaryPrimitives.ReadInt32LittleEndian(at[16..]),
                BinaryPrimitives.ReadInt64LittleEndian(at[8..]),
                BinaryPrimitives.ReadUInt32LittleEndian(at[20..]));
        }

        for (int i = 0; i < epochs.Length; i++, at = at[EpochSize..])
        {
            epochs[i] = new Epoch(
                new Term(BinaryPrimitives.ReadInt32LittleEndian(at[16..])),
                new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(at)),
                new Offset(BinaryPrimitives.ReadInt64LittleEndian(at[8..])));
        }

        position = bytes.Length - at.Length;
        return (ImmutableArray.Create(segments), ImmutableArray.Create(epochs));
    }
}
