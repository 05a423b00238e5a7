using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

/// <summary>The new cluster: a pure function of a backup point and a <see cref="RestoreRecord"/>.</summary>
internal sealed class RestorePlan
{
    // The lost cluster went on after the point, and clients remember its epochs and producer ids. The floors also
    // separate two restores of the same point.
    private const int TermGap = RecoveryPlan.TermGap;
    private const int TermFloor = 1_000_000;
    private const long ProducerIdFloor = 10_000_000_000_000;
    private const long IndexGap = 1_000_000;

    /// <summary>Terms have 32 bits.</summary>
    public const int MaxGeneration = (int.MaxValue / TermFloor) - 1;

    /// <summary>For the download, and for the operator to raise the retention.</summary>
    private static readonly TimeSpan ExtensionMargin = TimeSpan.FromHours(1);

    private readonly long _index;

    public RestorePlan(RestoreRecord record, BackupPoint point)
    {
        (Record, Point, Original) = (record, point, point.DecodeImage());
        _index = Original.Index + IndexGap;
        FormerLayout former = FormerLayout.Decode(record.IsOfEarlierRelease ? null : Original.FormerLayout);
        (FormerLayout last, string site) =
            (LayoutOf(Original), SiteOf(record.Hosts.FirstOrDefault()?.Settings.NonDefault));

        // One of the two layouts may be of the new cluster's own site. The other one is kept for a later move.
        (FormerLayout own, FormerLayout kept) = site.Length > 0 && last.Site == site ? (last, former)
            : (site.Length > 0 && former.Site == site ? former : FormerLayout.None, last);
        var placement = new RestoredPlacement(record, Original, own with { Lowered = former.Lowered });
        var brokerConfigs = RestoredRules.ConfigsAfter(Original, record, own.BrokerConfigs);
        ImmutableSortedDictionary<string, string> configs =
            brokerConfigs.GetValueOrDefault(BrokerId.None) ?? ClusterImage.Empty.ConfigsOf(BrokerId.None);
        if ((RetentionExtension = ExtensionFor(configs)) is { } extension)
            configs = configs.SetItem(BackupSettings.RetentionExtension.Key, $"{(long)extension.TotalMilliseconds}");
        Image = SkipLostOffsets() with
        {
            Index = _index,
            ClusterId = record.Cluster,
            Lineage = record.Source.Length == 0 ? Original.Lineage : record.Cluster.Root(),
            Origin = Original.Origin,
            Generation = record.Generation,
            NextProducerId = Math.Max(ProducerIdEra.After(Original), record.Generation * ProducerIdFloor),
            HasRetiredProducerIds = ProducerIdEra.CanRetire(Original),
            RemoteStorageClaim = null,
            Brokers = Original.Brokers.Clear(),
            BrokerConfigs = configs.IsEmpty ? brokerConfigs : brokerConfigs.SetItem(BrokerId.None, configs),
            Topics = Original.Topics.SetItems(
                [.. Original.Topics.Values.Select(topic => KeyValuePair.Create(topic.Name, Place(topic, placement)))]),
            FormerLayout = record.IsOfEarlierRelease ? null : (kept with { Lowered = [.. placement.Lowered] }).Encode(),
        };
    }

    public RestoreRecord Record { get; }

    public BackupPoint Point { get; }

    /// <summary>The image in the backup.</summary>
    public ClusterImage Original { get; }

    public ClusterImage Image { get; }

    /// <summary>Null unless the point is so old that retention would delete much of it at once.</summary>
    public TimeSpan? RetentionExtension { get; }

    /// <summary>The values that the new cluster keeps although its files ask for less; null for none.</summary>
    public string? Inherited =>
        KeptValues.Format(RestoredRules.Inherited(Original, Record)) is [_, ..] values ? values : null;

    /// <inheritdoc cref="RestoredRules.FindDropped(ClusterImage)"/>
    public string? DroppedSetting => RestoredRules.FindDropped(Original);

    /// <summary>False for a backup without static settings, whose rules the restore cannot keep.</summary>
    public bool KnowsOldSettings => !Original.StaticSettings.IsEmpty;

    public StoredMetadata Metadata => new(Image, (long)Record.Generation * TermFloor, Record.Voters);

    public IEnumerable<(TopicImage Topic, PartitionId Id)> ReplicasOn(BrokerId broker) =>
        ConsistentCut.PartitionsOf(Image).Where(each => each.Topic.Partitions[each.Id.Index].Replicas.Contains(broker));

    /// <summary>What a replica downloads.</summary>
    public long BytesOf(PartitionId id) => Point.Partitions.GetValueOrDefault(id)?.Bytes ?? 0;

    private ClusterImage SkipLostOffsets()
    {
        // The record may have been planned from an earlier point.
        IEnumerable<long> ends = Point.Partitions.Values.Select(each => each.EndOffset.Value);
        long floor = Record.SkipsOffsets ? Math.Max(Record.Floor, OffsetFloor.OfRecovery(Original, ends)) : 0;
        return OffsetFloor.Record(
            Original,
            from each in ConsistentCut.PartitionsOf(Original)
            let end = Point.Partitions.GetValueOrDefault(each.Id)?.EndOffset.Value ?? 0
            select (each.Id, end, OffsetFloor.AppliesTo(Original, each.Topic) ? floor : end));
    }

    private TimeSpan? ExtensionFor(ImmutableSortedDictionary<string, string> configs)
    {
        // In milliseconds, as the other brokers read both times.
        long age = Record.Time.ToUnixTimeMilliseconds() - Point.Time.ToUnixTimeMilliseconds();

        BrokerOptions? rules = Record.IsOfEarlierRelease ? null : RestoredRules.OptionsIn(Original);
        long negligible = Original.Topics.Values
            .Select(topic => rules?.Topics.Configs.SettingsOf(topic) ?? topic.Settings)
            .Where(settings => settings is { Deletes: true, RetentionMs: >= 0 })
            .Select(settings => settings.RetentionMs / 10).Append((long)ExtensionMargin.TotalMilliseconds).Min();
        if (age <= negligible || (Record.IsOfEarlierRelease && Original.Level < FeatureLevel.VerifiedBackups))
            return null;

        Setting<TimeSpan> setting = BackupSettings.RetentionExtension;
        TimeSpan earlier = setting.Read(configs.GetValueOrDefault(setting.Key, "0")) as TimeSpan? ?? TimeSpan.Zero;
        return earlier + TimeSpan.FromMilliseconds(age) + ExtensionMargin;
    }

    private static string SiteOf(IReadOnlyDictionary<string, string>? settings) =>
        settings?.GetValueOrDefault(SiteSettings.Name.Key) ?? "";

    private static FormerLayout LayoutOf(ClusterImage old) =>
        SiteOf(old.StaticSettings.Values.FirstOrDefault()) is [_, ..] site
            ? new(
                site, old.BrokerConfigs.Remove(BrokerId.None),
                ConsistentCut.PartitionsOf(old).Select(each => (each.Id, Image: each.Topic.Partitions[each.Id.Index]))
                    .Where(each => each.Image.IsPinned)
                    .ToImmutableSortedDictionary(each => each.Id, each => each.Image.Target),
                [])
            : FormerLayout.None;

    private TopicImage Place(TopicImage topic, RestoredPlacement placement)
    {
        (var placed, string? minInSync) = placement.Place(topic);
        List<PartitionImage> partitions = [];
        foreach ((PartitionImage old, (var replicas, bool isPinned)) in topic.Partitions.Zip(placed))
        {
            Term last = Point.Partitions.GetValueOrDefault(new(topic.Id, partitions.Count))?.LastTerm ?? Term.Zero;
            int term = Math.Max(Math.Max(last.Value, old.Term.Value) + TermGap, checked(Record.Generation * TermFloor));
            partitions.Add(new(replicas, BrokerId.None, new Term(term), [], _index) { IsPinned = isPinned });
        }

        // Throttles name replicas of the lost cluster.
        ImmutableSortedDictionary<string, string> configs = topic.Configs.Remove(TopicConfigTable.MinInSyncReplicas)
            .Remove(TopicConfigTable.LeaderThrottledReplicas).Remove(TopicConfigTable.FollowerThrottledReplicas);
        if (minInSync is not null)
            configs = configs.Add(TopicConfigTable.MinInSyncReplicas, minInSync);
        return new TopicImage(topic.Id, topic.Name, PartitionTable.Of(partitions), configs);
    }
}
