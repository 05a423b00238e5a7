using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Metadata.Fields;
using Broker.Protocol;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin.Restoring;

/// <summary>
/// Gives a restored queue its declared name and arguments again. Bindings are only reported: the topic refuses writes
/// until it is restored, which would hold up every publisher of the exchange.
/// </summary>
internal static class RestoredDeclarations
{
    private static readonly string[] ArgumentsOfOriginal =
    [
        RuleResolver.Exchange, RuleResolver.RoutingKey, RuleResolver.Ttl, RuleResolver.Expiry, RuleResolver.Length,
        RuleResolver.Bytes, RuleResolver.LengthOverflow,
    ];

    /// <summary>
    /// Whether a declared queue is restored beside the original, and not in its place. A copy must neither lose its
    /// messages by itself, nor send them to the original's dead-letter exchange.
    /// </summary>
    public static bool IsCopy(ClusterImage saved, ClusterImage current, TopicImage source, string name) =>
        saved.FindQueue(source)?.Declaration is { } old && (name != source.Name
            || !current.Topology.Hosts.ContainsKey(old.VirtualHost)
            || current.FindQueue(old.VirtualHost, old.Name) is not null);

    /// <summary>An auto-delete queue gets its expiry again with its next consumer.</summary>
    public static bool DropsExpiry(ClusterImage saved, ClusterImage current, TopicImage source, string name) =>
        IsCopy(saved, current, source, name)
        || saved.FindQueue(source)?.Declaration is { IsAutoDelete: true, DeclaredRules.ExpiresMs: null };

    /// <summary>The backup's image without the effects of policies, since a queue gets the current ones.</summary>
    public static ClusterImage WithoutPolicies(ClusterImage saved, TopicImage source) =>
        saved.FindQueue(source)?.Declaration is { Applied: not null } queue
            ? saved.Apply([.. PolicyPlanner.RecordsOf(saved, queue, applied: null)], saved.Index + 1)
            : saved;

    /// <summary>Null if the source was not a declared queue.</summary>
    public static QueueDeclaration? Plan(
        in CallContext call, Authorizer authorizer, ClusterImage saved, ClusterImage current, TopicImage source,
        TopicWish copy, List<string> notes)
    {
        if (saved.Topology.BindingsTo(source.Id).Count is > 0 and int count)
            notes.Add($"{source.Name} had {count} binding(s). Bind {copy.Name} after the restore, if it needs them.");
        if (saved.FindQueue(source)?.Declaration is not { } old)
            return null;

        QueueDeclaration queue = old with
        {
            Id = copy.Id,
            Topic = copy.Name,
            Principal = copy.Principal,
            Creator = DeadLetterOwner.Encode(call),
            Applied = null,
        };
        if (old.Kind.RoutesWhenDue && (IsCopy(saved, current, source, copy.Name)
            || current.Topology.FindExchange(old.VirtualHost, old.DeclaredRules.DeadLetterExchange!) is null))
        {
            throw new AdminException(
                ErrorCode.InvalidRequest,
                $"{source.Name} has delayed messages, which only their exchange can route. Declare and bind the "
                + $"exchange, delete its empty {old}, and restore the topic under its own name.");
        }

        string? prefix = current.Topology.Hosts.GetValueOrDefault(old.VirtualHost);
        if (IsCopy(saved, current, source, copy.Name))
        {
            queue = prefix is not null && copy.Name != prefix && copy.Name.StartsWith(prefix, StringComparison.Ordinal)
                ? queue with { Name = copy.Name[prefix.Length..] }
                : queue with { Name = copy.Name, VirtualHost = TopologyNames.DefaultHost };
            notes.Add($"{copy.Name} is {queue}, without a TTL, an expiry, a length limit, auto-delete or a dead-letter "
                + "exchange. Messages with their own expiration still expire.");
            FieldTable policy = Strip(old.Policy);
            if (current.Topology.PoliciesOf(queue.VirtualHost).Any())
                policy = policy.With(PolicyRules.ExemptArgument, FieldValue.Of(true));
            queue = queue with { IsAutoDelete = false, Arguments = Strip(old.Arguments), Policy = policy };
            return KeepDeliveryLimit(old, queue, applied: null, notes);
        }

        AppliedPolicies? applied = current.Topology.SelectPolicies(queue, new TopologyAccess(authorizer).MayApply);
        if ((queue with { Applied = applied }).DeclaredRules is not { TtlMs: null, ExpiresMs: null })
            notes.Add($"{copy.Name} keeps its TTL or expiry. To keep all messages, restore it under another name.");
        try
        {
            new TopologyAccess(authorizer).RequireDeadLetters(call, current, current.QueueOf(queue));
            return KeepDeliveryLimit(old, queue, applied, notes);
        }
        catch (ReplyException denial)
        {
            throw new AdminException(denial.KafkaCode, denial.Message);
        }
    }

    /// <summary>Gives a queue the limit of its old policy, if no current policy has one.</summary>
    /// <param name="applied">The policies that the restored queue gets.</param>
    private static QueueDeclaration KeepDeliveryLimit(
        QueueDeclaration old, QueueDeclaration queue, AppliedPolicies? applied, List<string> notes)
    {
        const string Argument = RuleResolver.DeliveryLimit;
        QueueRules now = (queue with { Applied = applied }).DeclaredRules;
        int kept = old.DeclaredRules.DeliveryCountLimit;
        if (now.HasOwnDeliveryLimit || now.DeliveryCountLimit >= kept)
            return queue;

        // The argument leaves out the first delivery.
        long limit = kept == int.MaxValue ? -1 : kept - 1;
        notes.Add($"{queue.Topic} keeps {Argument}={limit}, which a policy gave it.");
        return queue with { Policy = queue.Policy.With(Argument, FieldValue.Of(limit)) };
    }

    private static FieldTable Strip(FieldTable arguments) =>
        ArgumentsOfOriginal.Aggregate(arguments, (rest, name) => rest.Without(name));
}
