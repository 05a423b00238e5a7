using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>Keeps every kind of redrive from writing what its target would discard. Thread-safe.</summary>
internal sealed class RedriveCapacity(IClusterView cluster, Lazy<MessageFlow> flow)
{
    /// <summary>Refuses a target that would discard the letters at once.</summary>
    public void RequireKeeping(Destination target)
    {
        QueueRules rules = RulesOf(target);
        if (target.IsQueue && rules.TtlMs == 0 && !KeepsFailed(rules, target))
            throw Refuse($"'{target.Name}' has a TTL of 0, and would discard the letters; name another target");
    }

    /// <summary>Also refuses letters that would make a full target discard its oldest messages.</summary>
    /// <param name="sizes">Of the letters' values.</param>
    public async Task RequireFitAsync(CallContext call, Destination target, long[] sizes)
    {
        RequireKeeping(target);
        QueueRules rules = RulesOf(target);
        if (rules.DropsOldest && !KeepsFailed(rules, target)
            && await CountFittingAsync(call, target, sizes) is var fitting && fitting < sizes.Length)
        {
            throw Refuse($"'{target.Name}' discards its oldest messages when it is full, and only {fitting} more fit; "
                + "redrive fewer, lift its limit, or set --overflow reject");
        }
    }

    /// <summary>How many of the letters stay within the target's limits; 0 if it cannot be counted.</summary>
    /// <param name="sizes">Of the letters' values.</param>
    public async Task<int> CountFittingAsync(CallContext call, Destination target, long[] sizes)
    {
        QueueRules rules = RulesOf(target);
        if (!target.IsQueue || rules is { MaxLength: null, MaxBytes: null })
            return sizes.Length;
        try
        {
            (long messages, long bytes, _) =
                await flow.Value.Queues.CountAsync(call with { IsAuthorized = true }, target) ?? default;
            return sizes.TakeWhile(size =>
                !(++messages > rules.MaxLength * target.Partitions) && !((bytes += size) > rules.MaxBytes)).Count();
        }
        catch (ReplyException)
        {
            return 0;
        }
    }

    private static AdminException Refuse(string message) => new(ErrorCode.PolicyViolation, message);

    // A dead-letter exchange may be missing, or lead nowhere.
    private bool KeepsFailed(QueueRules rules, Destination target)
    {
        ClusterImage image = cluster.Image;
        if (!rules.UsesDeadLetterExchange || rules.KeepsUnrouted)
            return rules.KeepsFailedRecords;
        return rules.KeepsFailedRecords && image.Topology.FindQueue(target.Id) is { VirtualHost: var host }
            && (rules.DeadLetterExchange is [_, ..] exchange
                ? Routes.TargetsOf(image, host, exchange).Any()
                : rules.DeadLetterRoutingKey is { } key && image.FindQueue(host, key) is not null);
    }

    private QueueRules RulesOf(Destination target)
    {
        ClusterImage image = cluster.Image;
        return (image.Topology.FindQueue(target.Id) is { } queue
            ? RuleResolver.For(image, queue)
            : new(image, target.Name)).Resolve();
    }
}
