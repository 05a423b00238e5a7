using System.Collections.Immutable;
using Broker.Model;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

/// <summary>
/// What a restore could not keep. It stays in the metadata, so that a move back returns the cluster to its old state.
/// </summary>
/// <param name="Site">The site of the replaced cluster, to which the configs and pins belong; empty for none.</param>
/// <param name="BrokerConfigs">The dynamic configs of single brokers.</param>
/// <param name="Pins">The replicas of the partitions that were placed manually.</param>
/// <param name="Lowered">The topics that have fewer replicas, because this or an earlier cluster was too small.</param>
internal sealed record FormerLayout(
    string Site,
    ImmutableSortedDictionary<BrokerId, ImmutableSortedDictionary<string, string>> BrokerConfigs,
    ImmutableSortedDictionary<PartitionId, ImmutableArray<BrokerId>> Pins,
    ImmutableArray<LoweredTopic> Lowered)
{
    public static readonly FormerLayout None = new(
        "", ImmutableSortedDictionary<BrokerId, ImmutableSortedDictionary<string, string>>.Empty,
        ImmutableSortedDictionary<PartitionId, ImmutableArray<BrokerId>>.Empty, []);

    public static FormerLayout Decode(byte[]? bytes)
    {
        if (bytes is null)
            return None;
        using BinaryReader reader = BinaryFields.Reader(bytes);
        return new(
            reader.ReadString(),
            reader.ReadList(() => KeyValuePair.Create(new BrokerId(reader.ReadInt32()), reader.ReadSettings()))
                .ToImmutableSortedDictionary(),
            reader.ReadList(() => KeyValuePair.Create(reader.ReadPartitionId(), reader.ReadBrokers()))
                .ToImmutableSortedDictionary(),
            reader.ReadList(() => new LoweredTopic(new(reader.ReadGuid()), ReadDurability(), ReadDurability())));

        Durability ReadDurability() => new(reader.ReadInt32(), reader.ReadString() is [_, ..] text ? text : null);
    }

    /// <summary>Null if there is nothing to return to.</summary>
    public byte[]? Encode() => BrokerConfigs.IsEmpty && Pins.IsEmpty && Lowered.IsEmpty ? null
        : BinaryFields.Encode(writer =>
        {
            writer.Write(Site);
            writer.WriteList(BrokerConfigs, each =>
            {
                writer.Write(each.Key.Value);
                writer.WriteSettings(each.Value);
            });
            writer.WriteList(Pins, each =>
            {
                writer.WritePartitionId(each.Key);
                writer.WriteBrokers(each.Value);
            });
            writer.WriteList(Lowered, each =>
            {
                writer.WriteGuid(each.Topic.Value);
                foreach (Durability durability in (Durability[])[each.Before, each.After])
                {
                    writer.Write(durability.Replicas);
                    writer.Write(durability.MinInSync ?? "");
                }
            });
        });
}

internal sealed record LoweredTopic(TopicId Topic, Durability Before, Durability After);

/// <param name="MinInSync">The topic's own config; null if it has none.</param>
internal readonly record struct Durability(int Replicas, string? MinInSync);
