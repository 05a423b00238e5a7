using Broker.Metadata;
using Broker.Server.Discarding;
using Broker.Server.Health;
using Broker.Server.Queues.State;
using Broker.Server.Security;

namespace Broker.Server.Queues;

/// <summary>Reports the jobs that a share-partition has discarded, with the rule that applied.</summary>
internal sealed class JobDiscards(SharePartition share, DeliveryMachine machine, QueueResources resources)
{
    private const string OwnExpiry = "the message's own expiry";

    private readonly ClusterImage _image = resources.Cluster.Image;

    private QueueRules Config => machine.Config;

    private QueueImage Queue => field ??= _image.FindQueue(Config.Declaration) ?? _image.GroupOf(share.Group);

    private string Subject =>
        !share.IsReplicated ? $"transient queue {AuditLog.Escape(Queue.Declaration?.Name ?? share.Topic)}"
        : share.Group == share.Topic ? $"{share.Topic}-{share.Store.Id.Index}"
        : $"{share.Topic}-{share.Store.Id.Index} for share group {AuditLog.Escape(share.Group)}";

    /// <summary>A rule's effective value, under the name that its source gives it.</summary>
    /// <param name="rule">A constant of <see cref="RuleResolver"/>.</param>
    public static string Explain(QueueImage queue, string rule, object? value) => queue.SourceOf(rule) switch
    {
        (RuleSourceKind.Config, var key) =>
            $"{key}={value} ({(TopicConfigTable.Find(key!) is null ? "group" : "topic")} config)",
        (RuleSourceKind.Default, _) => $"{rule}={value} (default of the queue)",
        (_, { } policy) => $"{rule}={value} (policy {AuditLog.Escape(policy)})",
        _ => $"{rule}={value} (queue argument)",
    };

    /// <summary>Call it under the share-partition's lock.</summary>
    public void Report(Dictionary<(DeliveryEvent Kind, bool IsLoss), long> counts)
    {
        foreach (((DeliveryEvent kind, bool isLoss), long count) in counts)
        {
            (DiscardReason reason, string rule) = CauseOf(kind);
            Affected[]? lostBy = isLoss ? [.. QueueHealth.ResourcesOf(_image, share.Store.Id, share.Group)] : null;
            resources.Discards.Log.Add(Subject, reason, count, rule, lostBy: lostBy);
        }
    }

    private (DiscardReason, string Rule) CauseOf(DeliveryEvent kind) => kind switch
    {
        DeliveryEvent.Purged => (DiscardReason.Purged, "a client's request"),
        DeliveryEvent.Removed => (DiscardReason.Removed, "retention or a client's request moved the log start"),
        DeliveryEvent.Deduplicated =>
            (DiscardReason.Duplicate, Explain(Queue, RuleResolver.Deduplication, Config.DeduplicationWindowMs)),
        DeliveryEvent.Expired => (DiscardReason.Expired, WithoutLetter(Config.HasTtl
            ? $"{Explain(Queue, RuleResolver.Ttl, Config.TtlMs)} or {OwnExpiry}"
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
        if (Config.DropsBeyondLength is { } records)
            yield return Explain(Queue, RuleResolver.Length, records);
        if (Config.DropsBeyondBytes is { } bytes)
            yield return Explain(Queue, RuleResolver.Bytes, bytes);
    }

    /// <summary>The config includes the first delivery, and the argument does not.</summary>
    private string DeliveryLimit()
    {
        const string Key = ShareConfigTable.DeliveryCountLimit;
        return Queue.SourceOf(RuleResolver.DeliveryLimit).Kind switch
        {
            RuleSourceKind.Config => Explain(Queue, RuleResolver.DeliveryLimit, Config.DeliveryCountLimit),
            RuleSourceKind.Default when Config.IsDeclared =>
                $"{Key}={Config.DeliveryCountLimit} (default of the queue)",
            RuleSourceKind.Default => resources.Options.Explain($"group.{Key}", _image),
            _ => Explain(Queue, RuleResolver.DeliveryLimit, Config.DeliveryCountLimit - 1),
        };
    }
}
