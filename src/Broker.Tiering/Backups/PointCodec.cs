using System.Collections.Immutable;
using Broker.Model;
using Broker.Storage;

namespace Broker.Tiering.Backups;

/// <summary>The stored form of a <see cref="BackupPoint"/>: its fields in the order of their declaration.</summary>
internal static class PointCodec
{
    public static byte[] Encode(BackupPoint point) => BinaryFields.Seal(VersionOf(point), writer =>
    {
        writer.Write(point.Number);
        writer.WriteTime(point.Time);
        writer.WriteGuid(point.Cluster.Value);
        writer.WriteBlob(point.Metadata);
        writer.WriteList(point.Partitions.Values, partition => Write(writer, partition));
        WriteMap(writer, point.Coordinators, offset => writer.Write7BitEncodedInt64(offset.Value));
        WriteMap(writer, point.Carried, writer.WriteTime);
        writer.Write7BitEncodedInt64(point.LastComplete ?? 0);

        // An optional tail, which the points of release 1.0.0 lack.
        if (point.IsUnproven)
            writer.Write(true);
    });

    /// <summary>Null if the bytes are corrupt.</summary>
    public static BackupPoint? Decode(byte[] bytes, string name)
    {
        using BinaryReader? reader = BinaryFields.Unseal(bytes, name);
        return reader is null ? null : new BackupPoint(
            reader.ReadInt64(),
            reader.ReadTime(),
            new ClusterId(reader.ReadGuid()),
            reader.ReadBlob(),
            reader.ReadList(() => ReadPartition(reader)).ToImmutableSortedDictionary(each => each.Id, each => each))
        {
            Coordinators = ReadMap(reader, () => new Offset(reader.Read7BitEncodedInt64())),
            Carried = ReadMap(reader, reader.ReadTime),
            LastComplete = reader.Read7BitEncodedInt64() is > 0 and long number ? number : null,
            IsUnproven = reader.BaseStream.ReadByte() > 0,
        };
    }

    public static void Write(BinaryWriter writer, PartitionBackup partition)
    {
        writer.WritePartitionId(partition.Id);
        writer.WriteIndex(partition.First);
        writer.WriteIndex(partition.Last);
        writer.Write(partition.LastTerm.Value);
        writer.Write(partition.EndOffset.Value);
        writer.Write(partition.OmitsTiered);
        writer.WriteList(partition.OpenProducers, producer => writer.Write(producer.Value));
        writer.WriteBlob(partition.Snapshot);
        writer.Write(partition.SnapshotObject is not null);
        if (partition.SnapshotObject is { } snapshot)
            Write(writer, snapshot);
        writer.WriteList(partition.Segments, copy =>
        {
            writer.WriteIndex(copy.Segment.FirstIndex);
            writer.Write(copy.Segment.Generation);
            writer.Write(copy.Segment.Length);
            writer.Write(copy.Segment.Checksum);
            writer.WriteList(copy.Objects, each => Write(writer, each));
        });
        writer.WriteList(partition.Chunks, chunk =>
        {
            writer.WriteIndex(chunk.First);
            writer.WriteIndex(chunk.Last);
            writer.Write(chunk.LastTerm.Value);
            Write(writer, chunk.Object);
            writer.Write(chunk.HasPlaceholders);
        });
    }

    public static PartitionBackup ReadPartition(BinaryReader reader) => new()
    {
        Id = reader.ReadPartitionId(),
        First = reader.ReadIndex(),
        Last = reader.ReadIndex(),
        LastTerm = new Term(reader.ReadInt32()),
        EndOffset = new Offset(reader.ReadInt64()),
        OmitsTiered = reader.ReadBoolean(),
        OpenProducers = reader.ReadList(() => new ProducerId(reader.ReadInt64())),
        Snapshot = reader.ReadBlob(),
        SnapshotObject = reader.ReadBoolean() ? ReadObject(reader) : null,
        Segments = reader.ReadList(() => new SegmentCopy(
            new BaseSegment(reader.ReadIndex(), reader.ReadInt32(), reader.ReadInt64(), reader.ReadUInt32()),
            reader.ReadList(() => ReadObject(reader)))),
        Chunks = reader.ReadList(() => new LogChunk(
            reader.ReadIndex(), reader.ReadIndex(), new Term(reader.ReadInt32()), ReadObject(reader),
            reader.ReadBoolean())),
    };

    private static void WriteMap<T>(
        BinaryWriter writer, ImmutableSortedDictionary<PartitionId, T> map, Action<T> write) =>
        writer.WriteList(map, each =>
        {
            writer.WritePartitionId(each.Key);
            write(each.Value);
        });

    private static ImmutableSortedDictionary<PartitionId, T> ReadMap<T>(BinaryReader reader, Func<T> read) =>
        reader.ReadList(() => KeyValuePair.Create(reader.ReadPartitionId(), read())).ToImmutableSortedDictionary();

    public static void Write(BinaryWriter writer, BackupObject stored)
    {
        writer.Write7BitEncodedInt64(stored.Point);
        writer.WriteGuid(stored.Id);
        writer.Write(stored.Position is null ? stored.Length : ~stored.Length);
        writer.Write(stored.Checksum);
        if (stored.Position is { } position)
        {
            writer.Write7BitEncodedInt(position);
            writer.Write7BitEncodedInt(stored.PackLength);
        }
    }

    // A complemented length marks a range of a pack.
    public static BackupObject ReadObject(BinaryReader reader)
    {
        BackupObject read =
            new(reader.Read7BitEncodedInt64(), reader.ReadGuid(), reader.ReadInt32(), reader.ReadUInt32());
        return read.Length >= 0 ? read : read with
        {
            Length = ~read.Length,
            Position = reader.Read7BitEncodedInt(),
            PackLength = reader.Read7BitEncodedInt(),
        };
    }

    private static int VersionOf(BackupPoint point) =>
        point.Objects.Any(each => each.Position is not null) ? BinaryFields.NewestVersion : 1;
}
