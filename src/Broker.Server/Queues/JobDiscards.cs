using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Discarding;
using Broker.Server.Queues.State;
using Broker.Server.Security;

namespace Broker.Server.Queues;

/// <summary>Reports the jobs that a share-partition has discarded, with the rule that applied.</summary>
internal sealed class JobDiscards(SharePartition share, DeliveryMachine machine, QueueResources resources)
{
    private const string OwnExpiry = "the message's own expiry";

    private readonly ClusterImage _image = resources.Cluster.Image;

    private ShareGroupConfig Config => machine.Config;

    private QueueDeclaration? Declared =>
        Config.Rules is { } rules ? _image.Topology.FindQueue(new TopicId(rules.Id)) : null;

    private string Subject =>
        !share.IsReplicated ? $"transient queue {AuditLog.Escape(Declared?.Name ?? share.Topic)}"
        : share.Group == share.Topic ? $"{share.Topic}-{share.Store.Id.Index}"
        : $"{share.Topic}-{share.Store.Id.Index} for share group {AuditLog.Escape(share.Group)}";

    /// <summary>An argument's effective value with its source.</summary>
    public static string ExplainArgument(QueueDeclaration? queue, string argument, string value) =>
        queue?.Settings.PolicyOf(argument) is { } policy
            ? $"{argument}={value} (policy {AuditLog.Escape(policy.Name)})"
            : $"{argument}={value} (queue argument)";

    /// <summary>Call it under the share-partition's lock.</summary>
    public void Report(DeliveryCounts counts)
    {
        for (DeliveryEvent kind = 0; kind <= DeliveryEvent.Removed; kind++)
        {
            if (counts[kind] == 0)
                continue;
            (DiscardReason reason, string rule) = CauseOf(kind);
            bool isForced = kind is not (DeliveryEvent.Purged or DeliveryEvent.Deduplicated) && share.IsReplicated
                && resources.Discards.RulesOf(share.Store.Id) is { IsLastKnown: true };
            resources.Discards.Log.Add(
                Subject, reason, counts[kind], rule + (isForced ? PartitionRules.LastKnownNote : ""));
        }
    }

    private (DiscardReason, string Rule) CauseOf(DeliveryEvent kind) => kind switch
    {
        DeliveryEvent.Purged => (DiscardReason.Purged, "a client's request"),
        DeliveryEvent.Deduplicated => (DiscardReason.Duplicate, Explain(
            ShareConfigTable.DeduplicationWindowMs, QueueArguments.DeduplicationWindow, Config.DeduplicationWindowMs)),
        DeliveryEvent.Expired => (DiscardReason.Expired, WithoutLetter(Config.HasTtl
            ? $"{Explain(ShareConfigTable.RecordTtlMs, "x-message-ttl", Config.RecordTtlMs)} or {OwnExpiry}"
            : OwnExpiry)),
        DeliveryEvent.Dropped => (DiscardReason.Overflow, WithoutLetter(string.Join(", ", Limits()))),
        DeliveryEvent.Exhausted => (DiscardReason.Exhausted, WithoutLetter(DeliveryLimit())),
        _ => (DiscardReason.Rejected, WithoutLetter("a consumer's rejection")),
    };

    private string WithoutLetter(string rule) =>
        !Config.HasDeadLetters ? $"{rule}, without a dead-letter target"
        : !Config.CopiesDeadLetters ? $"{rule}, with {ShareConfigTable.DeadLetterCopy}=false (group config)"
        : $"{rule}, and no dead letter could hold the content";

    private IEnumerable<string> Limits()
    {
        if (share.Store.Settings is { DropsOldest: true, MaxBacklogRecords: >= 0 and long records })
            yield return Explain(QueueConfigs.MaxBacklogRecords, "x-max-length", records);
        if (Config.Rules is { Rejects: false, MaxBytes: { } bytes })
            yield return ExplainArgument("x-max-length-bytes", bytes);
    }

    private string DeliveryLimit()
    {
        const string Key = ShareConfigTable.DeliveryCountLimit, Argument = "x-delivery-limit";
        return _image.ConfigsOfGroup(share.Group).ContainsKey(Key) ? $"{Key}={Config.DeliveryCountLimit} (group config)"
            : Declared?.Settings[Argument].AsInteger is { } limit ? ExplainArgument(Argument, limit)
            : Config.Rules is not null || QueueConfigs.GroupDefaults(share.Group, _image).ContainsKey(Key)
                ? $"{Key}={Config.DeliveryCountLimit} (default of the queue)"
            : resources.Options.Explain($"group.{Key}", _image);
    }

    /// <summary>A declared queue's arguments and policies are copied to its configs.</summary>
    private string Explain(string config, string argument, long value) =>
        !share.IsReplicated || Declared?.Settings[argument].AsInteger == value
            ? ExplainArgument(argument, value)
            : $"{config}={value} ({(TopicConfigTable.Find(config) is null ? "group" : "topic")} config)";

    private string ExplainArgument(string argument, long value) => ExplainArgument(Declared, argument, $"{value}");
}
