using Broker.Model;
using Broker.Protocol;

namespace Broker.Server.Monitoring.Teams;

/// <summary>Requests the sizes that have changed since a <see cref="SizeReport"/>, or all of them.</summary>
/// <param name="Process">With <paramref name="Version"/>, from the last report of this broker; empty for none.</param>
/// <param name="Measures">Whether the broker measures first, instead of using its last measurement.</param>
internal sealed record SizeRequest(Guid Process, long Version, bool Measures);

/// <param name="Term">Of the leader that measured it; -1 for a follower's estimate.</param>
internal readonly record struct PartitionSize(PartitionId Id, int Term, long Bytes);

/// <summary>The sizes of teams' partitions that one broker has measured as their leader.</summary>
/// <param name="Version">Counts the measurements of <paramref name="Process"/>.</param>
internal sealed record SizeReport(Guid Process, long Version, IReadOnlyList<PartitionSize> Sizes)
{
    /// <summary>UUID process, i64 version, and per partition: UUID topic, i32 index, i32 term, i64 bytes.</summary>
    public byte[] Encode()
    {
        using var writer = new ProtocolWriter();
        writer.WriteUuid(Process);
        writer.WriteInt64(Version);
        foreach ((PartitionId id, int term, long bytes) in Sizes)
        {
            writer.WriteUuid(id.Topic.Value);
            writer.WriteInt32(id.Index);
            writer.WriteInt32(term);
            writer.WriteInt64(bytes);
        }

        return writer.ToArray();
    }

    public static SizeReport Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtocolReader(bytes);
        List<PartitionSize> sizes = [];
        var report = new SizeReport(reader.ReadUuid(), reader.ReadInt64(), sizes);
        while (reader.Remaining > 0)
            sizes.Add(new(new(new(reader.ReadUuid()), reader.ReadInt32()), reader.ReadInt32(), reader.ReadInt64()));
        return report;
    }
}
