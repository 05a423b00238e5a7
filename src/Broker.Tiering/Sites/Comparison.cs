using Broker.Model;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Sites;

/// <summary>
/// What a retired host has found when it compared its logs with the point that replaced its cluster. It names no topic,
/// because the host's anonymous readiness probe shows it.
/// </summary>
/// <param name="Cluster">The retired cluster.</param>
internal sealed record Comparison(ClusterId Cluster, BrokerId Broker)
{
    /// <summary>The records that the host has not found in the backup.</summary>
    public long Records { get; init; }

    /// <summary>The partitions that have such records.</summary>
    public int Partitions { get; init; }

    /// <summary>Why more records may be missing; empty if every log was compared.</summary>
    public string Doubt { get; init; } = "";

    public bool HasFoundAll => Records == 0 && Doubt.Length == 0;

    /// <summary>Completes a sentence whose subject is the host.</summary>
    public string Summary => HasFoundAll ? "has found all its records in the backup"
        : Records == 0 ? $"cannot show that the backup has its records: {Doubt}"
        : $"has {CountText.Of(Records, "record")} in {CountText.Of(Partitions, "partition")} that it has not found in "
            + $"the backup{(Doubt.Length > 0 ? $", and may have more: {Doubt}" : "")}";

    /// <summary>The operator's next step.</summary>
    public string Remedy => HasFoundAll
        ? "Run 'broker site rescue' on the site's data directories, and then 'broker site rejoin --yes'"
        : "Export its records with 'broker site rescue', and then run 'broker site rejoin --yes --accept-data-loss'";

    /// <summary>Null if the bytes are corrupt.</summary>
    public static Comparison? Decode(byte[] bytes, string name)
    {
        using BinaryReader? reader = BinaryFields.Unseal(bytes, name);
        return reader is null ? null : new(new(reader.ReadGuid()), new(reader.ReadInt32()))
        {
            Records = reader.ReadInt64(),
            Partitions = reader.ReadInt32(),
            Doubt = reader.ReadString(),
        };
    }

    public byte[] Encode() => BinaryFields.Seal(writer =>
    {
        writer.WriteGuid(Cluster.Value);
        writer.Write(Broker.Value);
        writer.Write(Records);
        writer.Write(Partitions);
        writer.Write(Doubt);
    });
}
