using System.Globalization;

namespace Broker.Metadata;

/// <summary>A topic's configs as values: what was set, else the defaults. Negative limits mean none.</summary>
internal sealed record TopicSettings(
    long RetentionMs,
    long RetentionBytes,
    long SegmentMs,
    int SegmentBytes,
    bool Deletes,
    bool Compacts,
    int MinInSyncReplicas,
    int MaxMessageBytes,
    string CompressionType,
    bool LogAppendTime,
    long DeleteRetentionMs,
    double MinCleanableDirtyRatio,
    long MinCompactionLagMs,
    bool IsRelaxed)
{
    public static readonly TopicSettings Default = From(new SortedDictionary<string, string>());

    /// <summary>How far a CreateTime timestamp may be behind the broker's clock.</summary>
    public long TimestampBeforeMaxMs { get; init; } = TimestampDefaults.BeforeMaxMs;

    /// <summary>How far a CreateTime timestamp may be ahead of the broker's clock.</summary>
    public long TimestampAfterMaxMs { get; init; } = TimestampDefaults.AfterMaxMs;

    /// <summary>The level at which the broker recompresses batches; null for the codec's default.</summary>
    public int? CompressionLevel { get; init; }

    public long MaxCompactionLagMs { get; init; } = long.MaxValue;

    public long FlushMessages { get; init; } = long.MaxValue;

    public long FlushMs { get; init; } = long.MaxValue;

    public long SegmentJitterMs { get; init; }

    public SchemaRule KeySchema { get; init; }

    public SchemaRule ValueSchema { get; init; }

    /// <summary>Whether keys or values are checked against the schema registry.</summary>
    public bool ValidatesSchemas =>
        KeySchema.Validation != SchemaValidation.None || ValueSchema.Validation != SchemaValidation.None;

    /// <summary>Whether the topic is a work queue for the share group of the same name.</summary>
    public bool IsQueue { get; init; }

    /// <summary>The backlog at which a partition refuses writes.</summary>
    public long MaxBacklogBytes { get; init; } = -1;

    /// <summary>The number of partitions over which ordered groups are spread; -1 for all.</summary>
    public int OrderedPartitions { get; init; } = -1;

    /// <summary>Whether records are uploaded to remote storage and evicted from local disks.</summary>
    public bool IsTiered { get; init; }

    /// <summary>How long uploaded records stay on local disks; -2 for <see cref="RetentionMs"/>.</summary>
    public long LocalRetentionMs { get; init; } = TieringConfigs.SameAsTotal;

    /// <summary>The size above which uploaded segments are evicted; -2 for <see cref="RetentionBytes"/>.</summary>
    public long LocalRetentionBytes { get; init; } = TieringConfigs.SameAsTotal;

    /// <summary>Whether a tiered topic has stopped uploading.</summary>
    public bool IsCopyDisabled { get; init; }

    /// <summary>Whether the records in remote storage are deleted once the topic is not tiered.</summary>
    public bool DeletesOnDisable { get; init; }

    /// <summary>Reads configs that were checked before they were committed.</summary>
    public static TopicSettings From(IReadOnlyDictionary<string, string> configs)
    {
        // Queues and tiered topics do not inherit the broker's default policy.
        bool isQueue = QueueConfigs.MakesQueue(configs);
        bool isTiered = Text(TieringConfigs.Enable) == "true";
        string[] policies = isQueue || isTiered
            ? ["delete"]
            : Text(TopicConfigTable.CleanupPolicy).Split(',', StringSplitOptions.TrimEntries);
        string codec = Text(TopicConfigTable.CompressionType);
        long difference = Whole(TopicConfigTable.MessageTimestampDifferenceMaxMs);
        return new TopicSettings(
            Whole(TopicConfigTable.RetentionMs),
            Whole(TopicConfigTable.RetentionBytes),
            Whole(TopicConfigTable.SegmentMs),
            (int)Whole(TopicConfigTable.SegmentBytes),
            policies.Contains("delete"),
            policies.Contains("compact"),
            (int)Whole(TopicConfigTable.MinInSyncReplicas),
            (int)Whole(TopicConfigTable.MaxMessageBytes),
            codec,
            Text(TopicConfigTable.MessageTimestampType) == "LogAppendTime",
            Whole(TopicConfigTable.DeleteRetentionMs),
            double.Parse(Text(TopicConfigTable.MinCleanableDirtyRatio), CultureInfo.InvariantCulture),
            Whole(TopicConfigTable.MinCompactionLagMs),
            Text(TopicConfigTable.Durability) == TopicConfigTable.Relaxed)
        {
            TimestampBeforeMaxMs = Math.Min(Whole(TopicConfigTable.MessageTimestampBeforeMaxMs), difference),
            TimestampAfterMaxMs = Math.Min(Whole(TopicConfigTable.MessageTimestampAfterMaxMs), difference),
            MaxCompactionLagMs = Whole(TopicConfigTable.MaxCompactionLagMs),
            KeySchema = SchemaConfigs.Read(configs, SchemaConfigs.Key),
            ValueSchema = SchemaConfigs.Read(configs, SchemaConfigs.Value),
            IsQueue = isQueue,
            IsTiered = isTiered,
            LocalRetentionMs = Whole(TieringConfigs.LocalRetentionMs),
            LocalRetentionBytes = Whole(TieringConfigs.LocalRetentionBytes),
            IsCopyDisabled = Text(TieringConfigs.CopyDisable) == "true",
            DeletesOnDisable = Text(TieringConfigs.DeleteOnDisable) == "true",
            MaxBacklogBytes = Whole(QueueConfigs.MaxBacklogBytes),
            OrderedPartitions = (int)Whole(Metadata.OrderedPartitions.Config),
            FlushMessages = Whole(TopicConfigTable.FlushMessages),
            FlushMs = Whole(TopicConfigTable.FlushMs),
            SegmentJitterMs = Whole(TopicConfigTable.SegmentJitterMs),
            CompressionLevel = Level(TopicConfigTable.Find($"compression.{codec}.level")),
        };

        string Text(string name) => configs.GetValueOrDefault(name) ?? TopicConfigTable.Find(name)!.Default;
        int? Level(TopicConfigDefinition? level) =>
            level is null || Text(level.Name) == level.Default ? null : (int)Whole(level.Name);
        long Whole(string name) => long.Parse(Text(name), CultureInfo.InvariantCulture);
    }
}
