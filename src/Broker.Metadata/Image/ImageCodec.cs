using System.Buffers;
using System.Collections.Immutable;
using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>The image as bytes, for snapshots. The same image always gives the same bytes.</summary>
internal static class ImageCodec
{
    private const int FormatVersion = 1;

    public static byte[] Encode(ClusterImage image)
    {
        var snapshot = new ImageSnapshot(
            FormatVersion,
            image.Index,
            image.ClusterId,
            image.Level,
            [.. image.Brokers.Values],
            [.. image.Topics.Values.Select(ToSnapshot)],
            [.. image.DeletedTopics.OrderBy(pair => pair.Value).ThenBy(pair => pair.Key.Value)
                .Select(pair => new DeletedTopicSnapshot(pair.Key, pair.Value))],
            image.NextProducerId,
            image.BrokerConfigs,
            image.GroupConfigs,
            image.Access.ToChange())
        {
            Generation = image.Generation,
            Lineage = image.Generation > 0 ? image.Lineage : ClusterId.Empty,
            Origin = image.Generation > 0 ? image.Origin : ClusterId.Empty,
            BuiltInReplicationFactor = image.BuiltInReplicationFactor,
            SingleReplicaTopics = [.. image.SingleReplicaByDefault.OrderBy(pair => pair.Key.Value)
                .Select(pair => new SingleReplicaCreated(pair.Key, pair.Value))],
            BalancesByDefault = image.BalancesByDefault,
            KeepsBackupHistory = image.KeepsBackupHistory,
            AdaptsCatchUp = image.AdaptsCatchUp,
            CreatedAtLevel = image.CreatedAtLevel,
            StaticSettings = image.StaticSettings,
            FormerLayout = image.FormerLayout,
            HasRetiredProducerIds = image.HasRetiredProducerIds,
            OffsetGaps = [.. image.OffsetGaps.OrderBy(pair => pair.Key).SelectMany(pair => pair.Value.All.Select(
                gap => new OffsetGapSnapshot(pair.Key.Topic, pair.Key.Index, gap.First, gap.End)))],
            TopicRestores = [.. image.TopicRestores.OrderBy(pair => pair.Key.Value)
                .Select(pair => new TopicRestoreChanged(pair.Key, pair.Value))],
            TopicCopies = [.. image.TopicCopies.OrderBy(pair => pair.Key.Value)
                .Select(pair => new TopicCopyChanged(pair.Key, pair.Value))],
            TopicOrigins = [.. image.TopicOrigins.OrderBy(pair => pair.Key.Value)
                .Select(pair => new TopicOriginChanged(pair.Key, pair.Value))],
            Passwords = [.. image.Access.Former.Values],
            RemoteStorageClaim = image.RemoteStorageClaim,
            QueueDeletions = image.QueueDeletions,
            Topology = [.. image.Topology.ToRecords()],
            Teams = [.. image.Teams.Values],
            Protections = [.. image.Protections.All],
            ChargedTopics = [.. image.ChargedPrincipals.OrderBy(pair => pair.Key.Value)
                .Select(pair => new TopicCharged(pair.Key, pair.Value))],
        };
        return MessagePackSerializer.Serialize(snapshot, MetadataEncoding.Options);
    }

    /// <exception cref="MetadataRecordException">The bytes are damaged, or of a newer version than this.</exception>
    public static ClusterImage Decode(in ReadOnlySequence<byte> bytes)
    {
        try
        {
            var snapshot = MessagePackSerializer.Deserialize<ImageSnapshot>(bytes, MetadataEncoding.Options);
            return snapshot.Format == FormatVersion && snapshot.Level <= FeatureLevel.Newest
                ? FromSnapshot(snapshot).WithTotals()
                : throw new NewerVersionException(
                    $"A metadata snapshot of format {snapshot.Format} and feature level {snapshot.Level} was written "
                    + $"by a newer version: this one supports format {FormatVersion} and levels up to "
                    + $"{FeatureLevel.Newest}; upgrade this broker.");
        }
        catch (Exception e)
            when (e is MessagePackSerializationException or EndOfStreamException or ArgumentException
                or KeyNotFoundException)
        {
            throw new MetadataRecordException("A metadata snapshot is corrupt.", e);
        }
    }

    private static TopicSnapshot ToSnapshot(TopicImage topic) =>
        new(topic.Id, topic.Name, [.. topic.Partitions], topic.Configs);

    private static ClusterImage FromSnapshot(ImageSnapshot snapshot) =>
        new ClusterImage
        {
            Index = snapshot.Index,
            ClusterId = snapshot.Cluster,
            Level = snapshot.Level,
            Brokers = snapshot.Brokers.ToImmutableSortedDictionary(broker => broker.Id, broker => broker),
            DeletedTopics = snapshot.Deleted.ToImmutableDictionary(deleted => deleted.Topic, deleted => deleted.At),
            NextProducerId = snapshot.NextProducerId,

            // Older versions wrote none.
            Generation = snapshot.Generation,
            Lineage = snapshot.Lineage,
            Origin = snapshot.Origin,
            BuiltInReplicationFactor = Math.Max(1, snapshot.BuiltInReplicationFactor),
            SingleReplicaByDefault =
                snapshot.SingleReplicaTopics.ToImmutableDictionary(each => each.Topic, each => each.IsDefault),
            BalancesByDefault = snapshot.BalancesByDefault,
            KeepsBackupHistory = snapshot.KeepsBackupHistory,
            AdaptsCatchUp = snapshot.AdaptsCatchUp,
            CreatedAtLevel = snapshot.CreatedAtLevel,
            StaticSettings = snapshot.StaticSettings ?? ClusterImage.Empty.StaticSettings,
            FormerLayout = snapshot.FormerLayout,
            HasRetiredProducerIds = snapshot.HasRetiredProducerIds,
            OffsetGaps = snapshot.OffsetGaps
                .GroupBy(gap => new PartitionId(gap.Topic, gap.Partition), gap => new OffsetGap(gap.First, gap.End))
                .ToImmutableDictionary(gaps => gaps.Key, gaps => new OffsetGaps([.. gaps])),
            TopicRestores = snapshot.TopicRestores.ToImmutableDictionary(each => each.Topic, each => each.Restore!),
            TopicCopies = snapshot.TopicCopies.Cast<TopicCopyChanged>()
                .ToImmutableDictionary(each => each.Topic, each => each.Copy!),
            TopicOrigins = snapshot.TopicOrigins.Cast<TopicOriginChanged>()
                .ToImmutableDictionary(each => each.Topic, each => each.Origin),
            RemoteStorageClaim = snapshot.RemoteStorageClaim,
            Topology = snapshot.Topology.Aggregate(ClusterImage.Empty.Topology, (all, each) => all.Apply(each)),
            Teams = ClusterImage.Empty.Teams.AddRange(snapshot.Teams.ToDictionary(team => team.Prefix)),
            Protections = snapshot.Protections.Aggregate(ProtectedNames.None, (all, each) => all.Apply(each)),
            ChargedPrincipals =
                snapshot.ChargedTopics.ToImmutableDictionary(each => each.Topic, each => each.Principal),
            BrokerConfigs = snapshot.BrokerConfigs ?? ClusterImage.Empty.BrokerConfigs,
            GroupConfigs = snapshot.GroupConfigs?.WithComparers(StringComparer.Ordinal)
                ?? ClusterImage.Empty.GroupConfigs,
            QueueDeletions = snapshot.QueueDeletions?.WithComparers(StringComparer.Ordinal)
                ?? ClusterImage.Empty.QueueDeletions,
            Access = snapshot.Passwords.Cast<FormerPasswords>().Aggregate(
                snapshot.Access is { } access ? AccessRules.Empty.Apply(access) : AccessRules.Empty,
                (rules, former) => rules.Apply(former)),
        }.WithTopics(snapshot.Topics.Select(topic =>
            new TopicImage(topic.Id, topic.Name, PartitionTable.Of(topic.Partitions), topic.Configs)));
}
