using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

internal enum LossKind : byte
{
    /// <summary>Consumers skip these offsets.</summary>
    Records,

    /// <summary>The snapshot. The state is rebuilt from the restored entries.</summary>
    State,

    /// <summary>Consumers stop at these offsets.</summary>
    Tiered,

    /// <summary>Among these offsets, the transactions whose markers may have been in the gap that follows.</summary>
    Transactions,
}

/// <summary>What a restored partition lacks, because objects are missing or corrupt.</summary>
/// <param name="Next">The offset after the lost ones; equal to <paramref name="First"/> if no record is lost.</param>
internal sealed record RestoreLoss(
    PartitionId Partition, LossKind Kind, Offset First, Offset Next, ImmutableArray<string> Keys)
{
    public static RestoreLoss Read(BinaryReader reader) => new(
        reader.ReadPartitionId(), (LossKind)reader.ReadByte(), new(reader.ReadInt64()), new(reader.ReadInt64()),
        reader.ReadList(reader.ReadString));

    public void Write(BinaryWriter writer)
    {
        writer.WritePartitionId(Partition);
        writer.Write((byte)Kind);
        writer.Write(First.Value);
        writer.Write(Next.Value);
        writer.WriteList(Keys, writer.Write);
    }

    public string Describe(ClusterImage image) => Describe($"{CarriedCuts.NameOf(image, Partition)}");

    public string Describe(string partition)
    {
        string what = Kind switch
        {
            LossKind.State => "the state of its producers and queues, which is rebuilt from its log",
            LossKind.Tiered => $"the tiered offsets {First} to {Next - 1}, where consumers will stop",
            LossKind.Transactions => $"the transactions with an unknown outcome in offsets {First} to {Next - 1}",
            _ => First < Next ? $"offsets {First} to {Next - 1}" : "no records",
        };
        return $"{partition} lacks {what}: {Keys[0]} is corrupt or missing"
            + (Keys.Length > 1 ? $", like the {Keys.Length - 1} objects after it" : "");
    }
}
