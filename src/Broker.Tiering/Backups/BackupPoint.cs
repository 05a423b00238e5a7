using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Storage;

namespace Broker.Tiering.Backups;

/// <summary>A consistent state of the whole cluster.</summary>
/// <param name="Number">Counts from 1 in a prefix, across restores.</param>
/// <param name="Time">The point holds everything that was acknowledged before this cluster time, except in
/// <see cref="Carried"/>.</param>
/// <param name="Metadata">The metadata image, as <see cref="ImageCodec"/> encodes it.</param>
/// <param name="Partitions">All partitions of the image, except those of the transaction coordinators.</param>
internal sealed record BackupPoint(
    long Number,
    DateTimeOffset Time,
    ClusterId Cluster,
    byte[] Metadata,
    ImmutableSortedDictionary<PartitionId, PartitionBackup> Partitions)
{
    /// <summary>For each transaction coordinator, an offset of its log. The point holds all commits below it.</summary>
    public ImmutableSortedDictionary<PartitionId, Offset> Coordinators { get; init; } =
        ImmutableSortedDictionary<PartitionId, Offset>.Empty;

    /// <summary>
    /// The partitions that had no leader and are as in the previous point, each with the time of its cut. One that has
    /// never been cut is not in <see cref="Partitions"/>, and is restored empty.
    /// </summary>
    public ImmutableSortedDictionary<PartitionId, DateTimeOffset> Carried { get; init; } =
        ImmutableSortedDictionary<PartitionId, DateTimeOffset>.Empty;

    /// <summary>The latest point that <see cref="IsComplete"/>; null if that is this one, or there is none.</summary>
    public long? LastComplete { get; init; }

    /// <summary>For lack of a leader, it may hold a part of a transaction, or records without their schema.</summary>
    public bool IsUnproven { get; init; }

    public bool IsComplete => Carried.IsEmpty && !IsUnproven;

    public IEnumerable<BackupObject> Objects => Partitions.Values.SelectMany(partition => partition.Objects);

    /// <summary>Sorts partitions so that those whose newest entries share a pack are neighbours.</summary>
    public Guid PackOf(PartitionId id) =>
        Partitions.GetValueOrDefault(id)?.Chunks is [.., var newest] ? newest.Object.Id : default;

    public ClusterImage DecodeImage()
    {
        try
        {
            return ImageCodec.Decode(new ReadOnlySequence<byte>(Metadata));
        }
        catch (Exception failure) when (failure is MetadataRecordException or NewerVersionException)
        {
            throw new BackupException($"Cannot read the metadata of backup point {Number}: {failure.Message}", failure);
        }
    }
}

/// <summary>One partition in a backup point: a snapshot, and the entries up to the snapshot's checkpoint.</summary>
internal sealed record PartitionBackup
{
    public required PartitionId Id { get; init; }

    /// <summary>The first entry to restore from chunks. Earlier ones are deleted, tiered or in segments.</summary>
    public required LogIndex First { get; init; }

    /// <summary>The checkpoint's entry. For a queue, further records may follow the checkpoint up to here.</summary>
    public required LogIndex Last { get; init; }

    public required Term LastTerm { get; init; }

    public required Offset EndOffset { get; init; }

    /// <summary>Local entries were left out because they are tiered, so the topic must be restored as tiered.</summary>
    public bool OmitsTiered { get; init; }

    /// <summary>The producers with an open transaction, which a restore aborts.</summary>
    public ImmutableArray<ProducerId> OpenProducers { get; init; } = [];

    /// <summary>The encoded <see cref="PartitionSnapshot"/>, unless it is in <see cref="SnapshotObject"/>.</summary>
    public byte[] Snapshot { get; init; } = [];

    public BackupObject? SnapshotObject { get; init; }

    /// <summary>The compacted segments that the snapshot lists.</summary>
    public ImmutableArray<SegmentCopy> Segments { get; init; } = [];

    /// <summary>Contiguous and ascending. The first may start before <see cref="First"/>.</summary>
    public ImmutableArray<LogChunk> Chunks { get; init; } = [];

    public IEnumerable<BackupObject> Objects => Segments.SelectMany(segment => segment.Objects)
        .Concat(Chunks.Select(chunk => chunk.Object))
        .Concat(SnapshotObject is { } snapshot ? [snapshot] : []);

    public long Bytes => Objects.Sum(each => (long)each.Length);

    public PartitionBackup WithObjects(Func<BackupObject, BackupObject> change) => this with
    {
        SnapshotObject = SnapshotObject is { } snapshot ? change(snapshot) : null,
        Segments = [.. Segments.Select(copy => copy with { Objects = [.. copy.Objects.Select(change)] })],
        Chunks = [.. Chunks.Select(chunk => chunk with { Object = change(chunk.Object) })],
    };
}

/// <summary>Consecutive entry frames, exactly as they were replicated.</summary>
/// <param name="HasPlaceholders">They are from tiered objects, so no-ops replace all but the data entries.</param>
internal sealed record LogChunk(
    LogIndex First, LogIndex Last, Term LastTerm, BackupObject Object, bool HasPlaceholders = false);

/// <summary>A segment file, split at frame boundaries.</summary>
internal sealed record SegmentCopy(BaseSegment Segment, ImmutableArray<BackupObject> Objects);

/// <summary>An immutable object of a backup, or a range of a pack; see <see cref="Packer"/>.</summary>
/// <param name="Point">The first backup point that can refer to it.</param>
/// <param name="Checksum">CRC-32C of its bytes.</param>
internal readonly record struct BackupObject(long Point, Guid Id, int Length, uint Checksum)
{
    public const string Prefix = "backup/data/";

    /// <summary>Where it starts in its pack; null if it has a key of its own.</summary>
    public int? Position { get; init; }

    /// <summary>0 if it is not in a pack, or that is not uploaded yet.</summary>
    public int PackLength { get; init; }

    /// <summary>The size of what is stored under <see cref="Key"/>.</summary>
    public int StoredLength => Position is null ? Length : PackLength;

    /// <summary>Unique also within a pack.</summary>
    public string Name => Position is { } at ? string.Create(CultureInfo.InvariantCulture, $"{Key}#{at}") : Key;

    public string Key => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{Point:D12}/{Id:N}");

    /// <summary>Null if the key is not that of a backup object.</summary>
    public static long? PointOf(string key) =>
        key.Split('/') is ["backup", "data", var point, _]
        && long.TryParse(point, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;
}
