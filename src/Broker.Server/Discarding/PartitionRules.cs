using Broker.Metadata;
using Broker.Model;
using Broker.Server.Timing;

namespace Broker.Server.Discarding;

/// <summary>A partition's rules that the <see cref="DiscardGate"/> has just confirmed. Do not keep them.</summary>
/// <param name="bytesAfterCopy">See <see cref="DiscardGate.BytesAfterCopy"/>.</param>
internal sealed class PartitionRules(
    DiscardRules broker, TopicImage topic, int index, TimeProvider time,
    Func<PartitionId, TopicOrigin, long?> bytesAfterCopy)
{
    public DiscardRules Broker => broker;

    /// <summary>From the image. A running partition's own copy lags until the reconciler has updated it.</summary>
    public TopicSettings Settings { get; } = broker.Options.Topics.Configs.SettingsOf(topic) switch
    {
        var own when broker.Image.RunningCopyOf(topic.Id) is not null =>
            WithoutRetention(own) with { Compacts = false },
        var own when broker.Image.TopicOrigins.GetValueOrDefault(topic.Id) is { Opening: { } opening } origin
            && bytesAfterCopy(new(topic.Id, index), origin) is { } newBytes
            && opening.KeepsCopied(own, time.ExpiryNow(), newBytes) => WithoutRetention(own),
        var own => own,
    };

    /// <summary>Whether the topic is a queue, and no running copy needs its finished jobs.</summary>
    public bool DeletesFinished =>
        broker.Image.FindQueue(topic) is not null && broker.Image.RunningCopyOf(topic.Id) is null;

    /// <summary>Retention deletes the records before this time, in Unix milliseconds; -1 for no limit.</summary>
    public long OlderThan => Settings is { Deletes: true, RetentionMs: >= 0 }
        ? time.ExpiryNow() - (long)Extension.TotalMilliseconds - Settings.RetentionMs
        : -1;

    /// <summary>Equal for as long as retention would decide in the same way.</summary>
    public (TopicSettings, TimeSpan) Terms => (Settings, Extension);

    private TimeSpan Extension => broker.Options.Backup.RetentionExtension;

    /// <summary>Whether a deletion that was computed from these rules may still be carried out.</summary>
    /// <param name="current">What the gate returns now.</param>
    public bool StillApply(PartitionRules? current) => current?.Terms == Terms;

    /// <summary>The effective value and the source of topic configs.</summary>
    public string Explain(params string[] configs) => string.Join(", ", configs.Select(config =>
        topic.Configs.TryGetValue(config, out string? value) ? $"{config}={value} (topic config)"
        : broker.Options.Topics.Configs.Find(config) is { } setting ? broker.Explain(setting.Key)
        : $"{config}={TopicConfigTable.Find(config)!.Default} (default)"));

    /// <summary>Adds a deletion to the <see cref="DiscardLog"/>.</summary>
    /// <param name="before">The new log start, if the count is of the offsets below it. Gaps are left out.</param>
    public void Report(DiscardReason reason, long count, string rule, Offset? before = null)
    {
        if (before is { Value: var end })
            count = broker.Image.GapsOf(new PartitionId(topic.Id, index)).Distance(end - count, end);
        broker.Log.Add($"{topic.Name}-{index}", reason, count, rule, before);
    }

    /// <summary>Reports that retention has moved the log start.</summary>
    /// <param name="expiredBelow">The records below it were too old. The size limit deleted the others.</param>
    public void ReportRetention(Offset first, Offset end, Offset expiredBelow)
    {
        Offset split = Settings.RetentionBytes < 0 ? end : Offset.Max(first, Offset.Min(expiredBelow, end));
        string age = broker.WithExtension(Explain(TopicConfigTable.RetentionMs));
        Report(DiscardReason.RetentionTime, split.Value - first.Value, age, split);
        Report(DiscardReason.RetentionSize, end.Value - split.Value, Explain(TopicConfigTable.RetentionBytes), end);
    }

    // Uploaded records still leave the local disk.
    private static TopicSettings WithoutRetention(TopicSettings own) => own with
    {
        RetentionMs = -1,
        RetentionBytes = -1,
        LocalRetentionMs = own.LocalRetentionMs < -1 ? own.RetentionMs : own.LocalRetentionMs,
        LocalRetentionBytes = own.LocalRetentionBytes < -1 ? own.RetentionBytes : own.LocalRetentionBytes,
    };
}
