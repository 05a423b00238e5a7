using System.Globalization;
using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>The broker's defaults and limits for share groups.</summary>
internal sealed record ShareGroupOptions
{
    public ShareGroupConfig Defaults { get; init; } = new();

    /// <summary>The maximum number of members in one group.</summary>
    public int MaxSize { get; init; } = 200;

    /// <summary>The maximum number of share sessions on this broker.</summary>
    public int MaxSessions { get; init; } = 2_000;

    public IReadOnlyList<ShareConfigBounds> Bounds { get; init; } = [];

    /// <summary>Whether the broker's settings keep the default number of locks, and do not lower its bound.</summary>
    public bool HasDefaultLockLimits => Defaults.MaxRecordLocks == new ShareGroupConfig().MaxRecordLocks
        && BoundsOf(ShareConfigTable.MaxRecordLocks)?.Max is null or >= ShareSettings.DefaultMaxLocks;

    /// <summary>The defaults, overridden by the group's configs. Parses them, so cache the result per image.</summary>
    public ShareGroupConfig For(string group, ClusterImage image)
    {
        IReadOnlyDictionary<string, string> configs =
            QueueConfigs.GroupDefaults(group, image).SetItems(image.ConfigsOfGroup(group));
        if (configs.Count == 0)
            return Defaults;

        string reset = Text(ShareConfigTable.AutoOffsetReset);
        TimeSpan backoff = Time(ShareConfigTable.RetryBackoffMs) ?? Defaults.RetryBackoff;
        TimeSpan maxBackoff = Time(ShareConfigTable.MaxRetryBackoffMs) ?? Defaults.MaxRetryBackoff;
        bool byMemory = Text(ShareConfigTable.MaxRecordLocks) == ShareConfigTable.LocksByMemory;
        QueueRules? rules = QueueRules.OfTopic(group, image);
        return new ShareGroupConfig
        {
            Rules = rules,
            SessionTimeout = Time(ShareConfigTable.SessionTimeoutMs) ?? Defaults.SessionTimeout,
            HeartbeatInterval = Time(ShareConfigTable.HeartbeatIntervalMs) ?? Defaults.HeartbeatInterval,
            LockDuration = Time(ShareConfigTable.LockDurationMs) ?? Defaults.LockDuration,
            DeliveryCountLimit = Number(ShareConfigTable.DeliveryCountLimit)
                ?? rules?.MaxDeliveries ?? Defaults.DeliveryCountLimit,
            MaxRecordLocks = (byMemory ? null : Number(ShareConfigTable.MaxRecordLocks)) ?? Defaults.MaxRecordLocks,
            LocksByMemory = byMemory,
            RecordTtlMs = Long(ShareConfigTable.RecordTtlMs),
            DeduplicationWindowMs = Long(ShareConfigTable.DeduplicationWindowMs),
            OvertakesRetries = Text(ShareConfigTable.RetryOvertaking) == "true",
            HasSingleActiveConsumer = Text(ShareConfigTable.SingleActiveConsumer) == "true",
            ConsumerTimeout = Time(ShareConfigTable.ConsumerTimeoutMs) ?? TimeSpan.Zero,
            RenewEnabled = Text(ShareConfigTable.RenewEnable) != "false",
            ReadCommitted = Text(ShareConfigTable.IsolationLevel) == "read_committed",
            OffsetReset = reset switch
            {
                "" or "latest" => ShareOffsetReset.Latest,
                "earliest" => ShareOffsetReset.Earliest,
                _ => ShareOffsetReset.ByDuration,
            },
            OffsetResetDuration = ShareConfigTable.ResetDurationOf(reset) ?? TimeSpan.Zero,
            RetryBackoff = backoff,
            MaxRetryBackoff = maxBackoff > backoff ? maxBackoff : backoff,
            DeadLetterTopic = Text(ShareConfigTable.DeadLetterTopic) is { Length: > 0 } topic ? topic : null,
            HoldsLoopingLetters = Text(ShareConfigTable.DeadLetterLoopAction) == "hold",
            CopiesDeadLetters = Text(ShareConfigTable.DeadLetterCopy) != "false",
            Ordering = Enum.TryParse(Text(ShareConfigTable.Ordering), true, out ShareOrdering order) ? order : default,
            IndexesRemoteRecords = Text(ShareConfigTable.RemoteIndexEnable) == "true",
            HasPriorities = Text(ShareConfigTable.PriorityEnable) == "true",
        };

        string Text(string name) => configs.GetValueOrDefault(name, "");

        long Long(string name) => long.Parse(configs.GetValueOrDefault(name, "0"), CultureInfo.InvariantCulture);

        TimeSpan? Time(string name) => Number(name) is { } number ? TimeSpan.FromMilliseconds(number) : null;

        int? Number(string name) => configs.TryGetValue(name, out string? text)
            ? Clamp(name, int.Parse(text, CultureInfo.InvariantCulture))
            : null;
    }

    public ShareConfigBounds? BoundsOf(string config) => Bounds.FirstOrDefault(bounds => bounds.Config == config);

    // The bounds may have been narrowed since the config was set.
    private int Clamp(string config, int value) =>
        BoundsOf(config) is { } bounds ? Math.Clamp(value, bounds.Min, bounds.Max) : value;
}

/// <summary>The values that a group may set for a numeric config, inclusive.</summary>
internal sealed record ShareConfigBounds(string Config, int Min, int Max)
{
    public string MinKey => Config.Replace("share.", "group.share.min.", StringComparison.Ordinal);

    public string MaxKey => Config.Replace("share.", "group.share.max.", StringComparison.Ordinal);
}
