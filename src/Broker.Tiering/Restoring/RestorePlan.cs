using System.Collections.Immutable;
using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

/// <summary>The new cluster: a pure function of a backup point and a <see cref="RestoreRecord"/>.</summary>
internal sealed class RestorePlan
{
    // The lost cluster went on after the point, and clients remember its epochs and producer ids. The floors also
    // separate two restores of the same point.
    private const int TermGap = 10_000;
    private const int TermFloor = 1_000_000;
    private const long ProducerIdGap = 1_000_000_000_000;
    private const long ProducerIdFloor = 10_000_000_000_000;
    private const long IndexGap = 1_000_000;

    /// <summary>Terms have 32 bits.</summary>
    public const int MaxGeneration = (int.MaxValue / TermFloor) - 1;

    /// <summary>For the download, and for the operator to raise the retention.</summary>
    private static readonly TimeSpan ExtensionMargin = TimeSpan.FromHours(1);

    private readonly long _index;
    private int _placed;

    public RestorePlan(RestoreRecord record, BackupPoint point)
    {
        (Record, Point, Original) = (record, point, point.DecodeImage());
        _index = Original.Index + IndexGap;
        ImmutableSortedDictionary<string, string> configs = Original.ConfigsOf(BrokerId.None);
        if ((RetentionExtension = ExtensionFor(configs)) is { } extension)
            configs = configs.SetItem(BackupSettings.RetentionExtension.Key, $"{(long)extension.TotalMilliseconds}");
        Image = Original with
        {
            Index = _index,
            ClusterId = record.Cluster,
            Lineage = record.Source.Length == 0 ? Original.Lineage : record.Cluster.Root(),
            Origin = Original.Origin,
            Generation = record.Generation,
            NextProducerId = Math.Max(Original.NextProducerId + ProducerIdGap, record.Generation * ProducerIdFloor),
            RemoteStorageClaim = null,
            Brokers = Original.Brokers.Clear(),
            BrokerConfigs = configs.IsEmpty
                ? Original.BrokerConfigs.Clear()
                : Original.BrokerConfigs.Clear().Add(BrokerId.None, configs),
            Topics = Original.Topics.SetItems(
                [.. Original.Topics.Values.Select(topic => KeyValuePair.Create(topic.Name, Place(topic)))]),
        };
    }

    public RestoreRecord Record { get; }

    public BackupPoint Point { get; }

    /// <summary>The image in the backup.</summary>
    public ClusterImage Original { get; }

    public ClusterImage Image { get; }

    /// <summary>Null unless the point is so old that retention would delete much of it at once.</summary>
    public TimeSpan? RetentionExtension { get; }

    public StoredMetadata Metadata => new(Image, (long)Record.Generation * TermFloor, Record.Voters);

    public IEnumerable<(TopicImage Topic, PartitionId Id)> ReplicasOn(BrokerId broker) =>
        ConsistentCut.PartitionsOf(Image).Where(each => each.Topic.Partitions[each.Id.Index].Replicas.Contains(broker));

    /// <summary>What a replica downloads.</summary>
    public long BytesOf(PartitionId id) => Point.Partitions.GetValueOrDefault(id)?.Bytes ?? 0;

    private TimeSpan? ExtensionFor(ImmutableSortedDictionary<string, string> configs)
    {
        // In milliseconds, as the other brokers read both times.
        long age = Record.Time.ToUnixTimeMilliseconds() - Point.Time.ToUnixTimeMilliseconds();
        long negligible = Original.Topics.Values.Select(topic => topic.Settings)
            .Where(settings => settings is { Deletes: true, RetentionMs: >= 0 })
            .Select(settings => settings.RetentionMs / 10).Append((long)ExtensionMargin.TotalMilliseconds).Min();
        if (Original.Level < FeatureLevel.VerifiedBackups || age <= negligible)
            return null;

        Setting<TimeSpan> setting = BackupSettings.RetentionExtension;
        TimeSpan earlier = setting.Read(configs.GetValueOrDefault(setting.Key, "0")) as TimeSpan? ?? TimeSpan.Zero;
        return earlier + TimeSpan.FromMilliseconds(age) + ExtensionMargin;
    }

    private TopicImage Place(TopicImage topic)
    {
        ImmutableArray<BrokerId> brokers = Record.Brokers;
        bool keepsReplicas = Original.Brokers.Keys.SequenceEqual(brokers);
        List<PartitionImage> partitions = [];
        if (Record.IsPromotion)
            _placed = (int)(Crc32C.Compute(topic.Id.Value.ToByteArray()) % brokers.Length);
        foreach (PartitionImage old in topic.Partitions)
        {
            Term last = Point.Partitions.GetValueOrDefault(new(topic.Id, partitions.Count))?.LastTerm ?? Term.Zero;
            int term = Math.Max(Math.Max(last.Value, old.Term.Value) + TermGap, checked(Record.Generation * TermFloor));
            bool keeps = keepsReplicas && old.Target.All(brokers.Contains);
            ImmutableArray<BrokerId> replicas = keeps
                ? old.Target
                : [.. Enumerable.Range(_placed++, Math.Min(old.Target.Length, brokers.Length))
                    .Select(place => brokers[place % brokers.Length])];
            var placed = new PartitionImage(replicas, BrokerId.None, new Term(term), [], _index);
            partitions.Add(placed with { IsPinned = keeps && old.IsPinned });
        }

        // Throttles name replicas of the lost cluster.
        ImmutableSortedDictionary<string, string> configs = topic.Configs
            .Remove(TopicConfigTable.LeaderThrottledReplicas).Remove(TopicConfigTable.FollowerThrottledReplicas);
        int fewest = partitions.Min(partition => partition.Replicas.Length);
        string? minInSync = configs.GetValueOrDefault(TopicConfigTable.MinInSyncReplicas)
            ?? Original.ConfigsOf(BrokerId.None).GetValueOrDefault(TopicConfigTable.MinInSyncReplicas);
        if (fewest < topic.Partitions.Min(partition => partition.Target.Length)
            && int.TryParse(minInSync, CultureInfo.InvariantCulture, out int required) && required > fewest)
        {
            configs = configs.SetItem(TopicConfigTable.MinInSyncReplicas, $"{fewest}");
        }

        return new TopicImage(topic.Id, topic.Name, PartitionTable.Of(partitions), configs);
    }
}
