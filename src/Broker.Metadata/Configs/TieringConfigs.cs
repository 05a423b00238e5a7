using System.Collections.Immutable;
using Broker.Model;
using static Broker.Metadata.TopicConfigDefinition;

namespace Broker.Metadata;

/// <summary>Kafka's topic configs for tiered storage, and the rules between them.</summary>
internal static class TieringConfigs
{
    public const string Enable = "remote.storage.enable";
    public const string LocalRetentionMs = "local.retention.ms";
    public const string LocalRetentionBytes = "local.retention.bytes";
    public const string CopyDisable = "remote.log.copy.disable";
    public const string DeleteOnDisable = "remote.log.delete.on.disable";

    /// <summary>A local limit that equals the total one.</summary>
    public const long SameAsTotal = -2;

    public static readonly ImmutableArray<TopicConfigDefinition> Definitions =
    [
        Flag(Enable, false, "Whether records are uploaded to remote storage, so that local disks need not keep them.")
            .Discards,
        Whole(
            LocalRetentionMs, SameAsTotal, SameAsTotal, long.MaxValue,
            "How long uploaded records stay on local disks; -1 for no limit, -2 for the value of retention.ms.").Keeps,
        Whole(
            LocalRetentionBytes, SameAsTotal, SameAsTotal, long.MaxValue,
            "The size above which a replica evicts uploaded segments; -1 for no limit, -2 for the value of "
            + "retention.bytes.").Keeps,
        Flag(CopyDisable, false, "Whether uploads are stopped. Records in remote storage remain readable.").Keeps,
        Flag(
            DeleteOnDisable, false,
            "Must be true to turn remote.storage.enable off, which deletes the records in remote storage.").Keeps,
    ];

    /// <param name="configs">The topic's configs after the change.</param>
    public static Refusal? Validate(
        string topic, bool wasEnabled, ImmutableSortedDictionary<string, string> configs, TopicDefaults defaults)
    {
        if (configs.GetValueOrDefault(Enable) != "true")
        {
            return wasEnabled && configs.GetValueOrDefault(DeleteOnDisable) != "true"
                ? Refusal.OfConfig(
                    Enable,
                    $"Turning {Enable} off deletes the records in remote storage. Confirm that with "
                    + $"{DeleteOnDisable}=true, or keep them readable with {Enable}=true and {CopyDisable}=true.")
                : null;
        }

        ImmutableSortedDictionary<string, string> effective = defaults.Complete(configs);
        var settings = TopicSettings.From(effective);
        return (wasEnabled ? null : CheckAvailable(topic, defaults))
            ?? CheckPolicy(wasEnabled || settings.IsQueue ? configs : effective)
            ?? CheckLimit(
                LocalRetentionBytes, settings.LocalRetentionBytes, TopicConfigTable.RetentionBytes,
                settings.RetentionBytes, settings.IsCopyDisabled)
            ?? CheckLimit(
                LocalRetentionMs, settings.LocalRetentionMs, TopicConfigTable.RetentionMs, settings.RetentionMs,
                settings.IsCopyDisabled);
    }

    private static Refusal? CheckAvailable(string topic, TopicDefaults defaults) =>
        InternalTopics.IsInternal(topic)
            ? Refusal.OfConfig(Enable, $"The internal topic '{topic}' cannot use tiered storage.")
        : !defaults.HasRemoteStorage ? Refusal.OfConfig(
            Enable,
            $"{Enable} needs remote storage, but the metadata leader has none. Set remote.storage.url on every broker "
            + "and restart them.")
        : null;

    private static Refusal? CheckPolicy(ImmutableSortedDictionary<string, string> configs) =>
        ConfigValues.Items(configs.GetValueOrDefault(TopicConfigTable.CleanupPolicy, "")).Contains("compact")
            ? Refusal.OfConfig(
                Enable, $"{Enable} needs {TopicConfigTable.CleanupPolicy}=delete: a compacted topic cannot be tiered.")
            : null;

    private static Refusal? CheckLimit(string name, long local, string totalName, long total, bool isCopyDisabled) =>
        local == SameAsTotal ? null
        : total >= 0 && (local < 0 || local > total) ? Refusal.OfConfig(
            name, $"Topic config '{name}' is {local}; it must be from 0 to '{totalName}', which is {total}, or -2.")
        : isCopyDisabled && local != total ? Refusal.OfConfig(
            name,
            $"Topic config '{name}' is {local}; with {CopyDisable}=true it must be -2 or equal '{totalName}', because "
            + "new records are kept only locally.")
        : null;
}
