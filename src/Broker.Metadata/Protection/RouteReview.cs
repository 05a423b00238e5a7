using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// The part of a <see cref="MetadataReview"/> that compares the routes of dead letters, of delayed messages, and to
/// alternate exchanges.
/// </summary>
/// <param name="isProtectedOnly">A protected queue keeps unrouted dead letters, so only delays are left.</param>
internal sealed class RouteReview(ClusterImage before, ClusterImage after, bool isProtectedOnly)
{
    private readonly Dictionary<(bool IsAfter, string Host, string Exchange, string? Key), Routes> _routes = [];
    private readonly Dictionary<(Routes, Routes, TopicId?), bool> _shrinks = [];
    private readonly Dictionary<TopicId, Loss[]> _ofQueues = [];
    private readonly RouteBudget _budget = new();

    private LetterCycles OldCycles => field ??= new(id => ForwardsOf(before, id), _budget);

    private LetterCycles NewCycles => field ??= new(id => ForwardsOf(after, id), _budget);

    /// <summary>False if the queue's dead-letter exchange drops every letter after the change.</summary>
    public bool HasRoute(QueueRules rules) => !rules.UsesDeadLetterExchange
        || after.FindQueue(rules.Declaration) is not { KeepsUnrouted: false } queue || !RoutesOf(after, queue).IsEmpty;

    /// <summary>Whether the queue's dead-letter exchange drops no letter after the change.</summary>
    public bool ForwardsAll(QueueRules rules) => after.FindQueue(rules.Declaration) is { } queue
        && (queue.KeepsUnrouted || RoutesOf(after, queue).IsTotalTo(id => id != queue.Id && NewCycles.Keeps(id)));

    /// <summary>The losses of all queues and exchanges whose messages can reach an exchange.</summary>
    public IEnumerable<Loss> Through(string host, string exchange)
    {
        HashSet<string> visited = [exchange];
        for (Queue<string> pending = new(visited); pending.TryDequeue(out string? name);)
        {
            List<Loss> losses = [.. OfUnroutable(host, name)];
            List<string> upstream = [.. before.Topology.BindingsTo(host, name).Select(each => each.Source)];
            foreach ((bool isQueue, string sender) in before.Topology.Fallbacks.To(host, name))
            {
                if (isQueue)
                    losses.AddRange(OfDeadLetters(after.FindQueue(host, sender)));
                else
                    upstream.Add(sender);
            }

            if (!isProtectedOnly && IsDeleted(host, name))
                losses.AddRange(after.Topology.PoliciesOf(host).OrderBy(each => each.Name, StringComparer.Ordinal)
                    .Where(policy => ExchangesOf(policy).Contains(name)).Select(OfMissingExchange));
            upstream.FindAll(visited.Add).ForEach(pending.Enqueue);
            foreach (Loss loss in losses)
                yield return loss;
        }
    }

    /// <summary>The losses of the queues that dead-letter to a queue through the default exchange.</summary>
    public IEnumerable<Loss> ToQueue(string host, string queue) => before.Topology.Fallbacks.To(host, "", queue)
        .SelectMany(sender => OfDeadLetters(after.FindQueue(host, sender.Name)));

    /// <param name="queue">After the change. Null has no losses.</param>
    public IEnumerable<Loss> OfDeadLetters(QueueImage? queue) =>
        queue?.Declaration is null || (isProtectedOnly && !queue.Kind.RoutesWhenDue) ? []
        : _ofQueues.TryGetValue(queue.Id, out Loss[]? known) ? known
        : _ofQueues[queue.Id] = [.. queue.Kind.RoutesWhenDue ? OfDelays(queue) : FindUnrouted(queue)];

    public IEnumerable<Loss> OfUnroutable(string host, string name)
    {
        if (isProtectedOnly || after.Topology.FindExchange(host, name)?.Declaration is not { } exchange)
            return [];
        (string? from, string? to) =
            (before.Topology.FindExchange(host, name)?.Declaration.Alternate, exchange.Alternate);
        if (to is null)
            return from is null ? [] : [new("unroutable messages are dropped") { Resource = exchange }];
        Routes later = RoutesOf(after, host, to);
        bool isCut = from is not null && Shrinks(RoutesOf(before, host, from), later);
        return isCut || IsNewlyMissing(host, from, to) ? [Dropped("unroutable messages", exchange, later, isCut)] : [];
    }

    /// <summary>A policy also applies to later queues, so the exchanges that it names should exist.</summary>
    public IEnumerable<Loss> OfPolicy(PolicyDeclaration id)
    {
        IEnumerable<string> known = before.Topology.FindPolicy(id) is { } old ? ExchangesOf(old) : [];
        return after.Topology.FindPolicy(id) is { } policy
            && ExchangesOf(policy).Except(known).Any(name => IsNewlyMissing(policy.VirtualHost, null, name))
                ? [OfMissingExchange(policy)]
                : [];
    }

    private static IEnumerable<string> ExchangesOf(PolicyDeclaration policy) =>
        ((string[])["dead-letter-exchange", PolicyRules.AlternateExchange])
            .Select(key => policy.Definition[key].AsText).OfType<string>();

    private static Loss OfMissingExchange(PolicyDeclaration policy) => new($"the messages from {policy} are dropped")
    {
        Resource = policy,
        IsOfRoute = true,
        IsOfMissingExchange = true,
    };

    private Loss Dropped(string messages, TopologyRecord sender, Routes left, bool isCut, string how = "") => new(
        _budget.IsSpent ? $"{messages} of {sender} may be dropped: there are too many routes to review"
        : $"{(left.IsEmpty ? "the" : "some")} {messages} of {sender} are dropped{how}")
    {
        Resource = sender,
        IsOfRoute = true,
        IsOfMissingExchange = !isCut,
    };

    private IEnumerable<Loss> FindUnrouted(QueueImage queue)
    {
        if (!queue.Rules.UsesDeadLetterExchange || queue.KeepsUnrouted)
            return [];
        (QueueImage? old, Routes later) = (before.FindQueue(queue.Id), RoutesOf(after, queue));
        (QueueDeclaration own, bool isCut) = (queue.Declaration!, Loses(sender: null));
        return !isCut && Loses(queue.Id) ? [Dropped("dead letters", own, later, true, ", or blocked, in a cycle")]
            : isCut || IsNewlyMissing(own.VirtualHost, old?.DeadLetterExchange, queue.DeadLetterExchange!)
                ? [Dropped("dead letters", own, later, isCut)]
            : [];

        bool Loses(TopicId? sender) => old?.Rules switch
        {
            // A new queue has no messages yet, so a cycle that the budget leaves open is not reported.
            null => sender is not null && !NewCycles.Keeps(queue.Id) && !_budget.IsSpent,
            { HasDeadLetters: false } => false,
            { UsesDeadLetterExchange: false } or { KeepsUnrouted: true } =>
                !later.IsTotalTo(id => sender is null || (id != sender && NewCycles.Keeps(id))),
            _ => Shrinks(RoutesOf(before, old), later, sender),
        };
    }

    /// <summary>Each bound queue expects its own copy of a message that is waiting.</summary>
    private IEnumerable<Loss> OfDelays(QueueImage queue)
    {
        (string host, string name) = (queue.Declaration!.VirtualHost, queue.DeadLetterExchange!);
        if (before.FindQueue(queue.Id) is null)
            return [];
        (Routes earlier, Routes later) = (RoutesOf(before, host, name), RoutesOf(after, host, name));

        // A queue that ends with its clients is no substitute for a route.
        HashSet<TopicId> unrouted = [.. earlier.TargetsOfUnroutedIn(later, IsLasting, IsLasting)];
        TopicId[] cutOff = [.. earlier.TargetsCutOffIn(later)];
        if (_budget.IsSpent)
        {
            Refusal? refusal = ProtectedNames.Refuse(before, queue.Name, "its many routes cannot change");
            return [Dropped("delayed messages", queue.Declaration, later, isCut: true) with { Refusal = refusal }];
        }

        return
            from id in cutOff
            let topic = before.FindTopic(id)
            let declared = before.FindQueue(id)?.Declaration
            let target = declared?.ToString() ?? $"topic '{topic?.Name}'"
            let text = $"the delayed messages in {TopologyNames.OfExchange(host, name)} no longer reach {target}"
            select new Loss(text)
            {
                Resource = queue.Declaration,
                Target = declared ?? new(host, "") { Topic = topic?.Name ?? "" },
                IsOfRoute = true,
                Refusal = topic is null
                    ? null
                    : DelayProtection.RefuseCut(before, queue, topic, isLastTarget: unrouted.Contains(id)),
            };

        bool IsLasting(TopicId id) => (after.FindTopic(id), before.FindTopic(id)) switch
        {
            ({ } kept, _) => !ProtectedNames.IsExempt(after, kept.Name),
            (_, var deleted) => deleted is not null,
        };
    }

    private bool IsDeleted(string host, string exchange) =>
        before.Topology.FindExchange(host, exchange) is not null && after.Topology.FindExchange(host, exchange) is null;

    private bool IsNewlyMissing(string host, string? from, string to) =>
        from == to ? IsDeleted(host, to) : after.Topology.FindExchange(host, to) is null;

    /// <param name="sender">With it, a route does not count if it leads only back to it, or into a cycle.</param>
    private bool Shrinks(Routes earlier, Routes later, TopicId? sender = null)
    {
        // Many queues can share their routes, and most of them are no target of those.
        var id = (earlier, later, sender is { } own && !later.Targets.Contains(own) ? TopicId.Empty : sender);
        if (!_shrinks.TryGetValue(id, out bool shrinks))
            _shrinks[id] = shrinks = earlier.TargetsOfUnroutedIn(later, Counts(OldCycles), Counts(NewCycles)).Any();
        return shrinks || _budget.IsSpent;

        Func<TopicId, bool> Counts(LetterCycles cycles) => at => sender is null
            || (cycles.Keeps(at) && !(at == sender && later.Targets.Contains(at)));
    }

    /// <summary>The routes of the messages that a queue dead-letters without a consumer; null if it does not.</summary>
    private Routes? ForwardsOf(ClusterImage image, TopicId id) =>
        image.FindQueue(id) is { Rules: { UsesDeadLetterExchange: true } rules, KeepsUnrouted: false } queue
        && (rules.HasTtl || rules.DropsOldest)
            ? RoutesOf(image, queue)
            : null;

    private Routes RoutesOf(ClusterImage image, QueueImage queue) =>
        RoutesOf(image, queue.Declaration!.VirtualHost, queue.DeadLetterExchange!, queue.Rules.DeadLetterRoutingKey);

    private Routes RoutesOf(ClusterImage image, string host, string exchange, string? key = null)
    {
        var id = (ReferenceEquals(image, after), host, exchange, key);
        return _routes.TryGetValue(id, out Routes? known) ? known
            : _routes[id] = new(image, host, exchange, key, _budget);
    }
}
