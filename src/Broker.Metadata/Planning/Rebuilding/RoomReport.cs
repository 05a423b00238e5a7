using Broker.Model;

namespace Broker.Metadata;

/// <summary>What a broker tells of the room on its disk.</summary>
/// <param name="Room">How many bytes of records it may still take; 0 while it refuses them.</param>
/// <param name="Replicas">How many each replica takes that it has.</param>
internal sealed record RoomReport(long Room, IReadOnlyDictionary<PartitionId, long> Replicas)
{
    /// <summary>The size of the disk; 0 if unknown.</summary>
    public long Capacity { get; init; }

    /// <summary>The bytes that clients have written to and read from each replica since it was opened.</summary>
    public IReadOnlyDictionary<PartitionId, long>? Traffic { get; init; }

    /// <summary>The reassignments that the broker cannot advance.</summary>
    public IReadOnlySet<PartitionId>? BlockedMoves { get; init; }

    /// <summary>The fraction of the disk that records cannot use; 0 if unknown.</summary>
    public double Usage => Capacity > 0 ? Math.Max(0, 1 - ((double)Room / Capacity)) : 0;

    /// <summary>The size of each partition's largest replica.</summary>
    public static Dictionary<PartitionId, long> SizesOf(IReadOnlyDictionary<BrokerId, RoomReport> disks)
    {
        Dictionary<PartitionId, long> sizes = [];
        foreach ((PartitionId id, long bytes) in disks.Values.SelectMany(report => report.Replicas))
            sizes[id] = Math.Max(bytes, sizes.GetValueOrDefault(id));
        return sizes;
    }
}
