using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

/// <summary>The choices of one restore. Every broker derives identical logs and metadata from them.</summary>
/// <param name="Generation">Greater than that of every earlier restore of this data.</param>
/// <param name="Cluster">The new cluster's id.</param>
/// <param name="Source">The URL of the backup; empty if it is the new cluster's own.</param>
/// <param name="Point">Null for the latest, until the prefix is transferred.</param>
/// <param name="Brokers">Ascending, like <paramref name="Voters"/>.</param>
internal sealed record RestoreRecord(
    int Generation,
    ClusterId Cluster,
    DateTimeOffset Time,
    string Source,
    long? Point,
    ImmutableArray<BrokerId> Brokers,
    ImmutableArray<BrokerId> Voters)
{
    /// <summary>The generation of the old cluster's claim when the restore was planned.</summary>
    public long FormerClaim { get; init; }

    /// <summary>It promotes a standby site, whose replicas must not move when topics are added.</summary>
    public bool IsPromotion { get; init; }

    /// <summary>The offsets that ordinary partitions skip in a failover that involves release 1.4.0.</summary>
    public int OffsetGap { get; init; }

    /// <summary>Partitions continue at the <see cref="Floor"/>. A switch loses nothing, and skips no offsets.</summary>
    public bool SkipsOffsets { get; init; }

    /// <summary>The highest <see cref="OffsetFloor"/> of this and all earlier restores; 0 if none had one.</summary>
    public long Floor { get; init; }

    /// <summary>
    /// The new brokers whose configuration was known when the restore was planned. Empty if an earlier release
    /// planned it, for a point below <see cref="FeatureLevel.Floor"/>.
    /// </summary>
    public ImmutableArray<RestoreHost> Hosts { get; init; } = [];

    /// <summary>
    /// <c>broker restore</c> does not continue such a restore. A standby must complete such a promotion, because the
    /// former site has retired. Its <see cref="RestorePlan"/> is that release's, which other hosts may have written.
    /// </summary>
    public bool IsOfEarlierRelease => Hosts.IsEmpty;

    /// <summary>The restore has taken the prefix, and its point is final. Not stored.</summary>
    public bool IsTransferred { get; init; }

    public static RestoreRecord Decode(byte[] bytes, string name)
    {
        using BinaryReader reader = BinaryFields.Unseal(bytes, name)
            ?? throw new BackupException($"{name} is corrupt. Delete it, and restore all brokers again.");
        var record = new RestoreRecord(
            reader.ReadInt32(),
            new ClusterId(reader.ReadGuid()),
            reader.ReadTime(),
            reader.ReadString(),
            reader.ReadInt64() is > 0 and long point ? point : null,
            reader.ReadBrokers(),
            reader.ReadBrokers())
        {
            FormerClaim = reader.ReadInt64(),
        };
        record = !reader.HasMore() ? record : record with
        {
            IsPromotion = reader.ReadBoolean(),
            OffsetGap = reader.ReadInt32(),
            Hosts = reader.HasMore() ? reader.ReadList(() => RestoreHost.Read(reader)) : [],
        };
        return !reader.HasMore() ? record : record with
        {
            SkipsOffsets = reader.ReadBoolean(),
            Floor = reader.ReadInt64(),
            Hosts = record.Hosts.AddRange(reader.ReadList(() => RestoreHost.Read(reader))),
        };
    }

    /// <summary>Skips the offsets that the point's cluster, or one that was restored earlier, may have used.</summary>
    public RestoreRecord WithFloorAbove(BackupPoint point, long earlierFloor) => this with
    {
        SkipsOffsets = true,
        Floor = OffsetFloor.OfRestore(
            point.DecodeImage(), point.Partitions.Values.Select(each => each.EndOffset.Value).Append(earlierFloor)),
    };

    public RestoreRecord WithHosts(IEnumerable<RestoreHost> hosts) =>
        this with { Hosts = [.. hosts.OrderBy(each => each.Broker)] };

    public byte[] Encode() => BinaryFields.Seal(writer =>
    {
        writer.Write(Generation);
        writer.WriteGuid(Cluster.Value);
        writer.WriteTime(Time);
        writer.Write(Source);
        writer.Write(Point ?? 0);
        writer.WriteBrokers(Brokers);
        writer.WriteBrokers(Voters);
        writer.Write(FormerClaim);
        if (!IsPromotion && Hosts.IsEmpty)
            return;
        writer.Write(IsPromotion);
        writer.Write(OffsetGap);
        if (Hosts.IsEmpty)
            return;

        // Release 1.4.0 reads only the first list. It would skip no offsets, and joins no restore without hosts.
        bool hidesHosts = SkipsOffsets && !IsPromotion;
        writer.WriteList(hidesHosts ? Hosts.Clear() : Hosts, host => host.Write(writer));
        writer.Write(SkipsOffsets);
        writer.Write(Floor);
        writer.WriteList(hidesHosts ? Hosts : Hosts.Clear(), host => host.Write(writer));
    });
}
