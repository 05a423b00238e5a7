using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata.Exchanges;

/// <summary>
/// The queues and topics that an exchange can route to, each with the conditions on a message. Comparing two shows
/// whether some message would lose its route, without knowing the messages. Not thread-safe.
/// </summary>
internal sealed class Routes
{
    /// <summary>Of exchanges that have both an alternate exchange and a binding to the next one.</summary>
    private const int MaxNesting = 4;
    private const string KeyIs = "key ";

    private static readonly ImmutableSortedSet<string> Always =
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    private readonly (ClusterImage Image, string Host, string Exchange, string? Key) _start;
    private readonly List<(TopicId Target, ImmutableSortedSet<string> Conditions)> _paths = [];
    private readonly Dictionary<string, HashSet<TopicId>> _byConditions = [];
    private readonly RouteBudget _budget;
    private readonly int _nesting;

    /// <param name="key">The routing key of all messages; null if they can have any.</param>
    /// <param name="budget">Once it is spent, the routes are incomplete.</param>
    public Routes(ClusterImage image, string host, string exchange, string? key, RouteBudget budget, int nesting = 0)
    {
        (_start, _budget, _nesting) = ((image, host, exchange, key), budget, nesting);
        HashSet<(string, string)> visited = [];
        Queue<(string Exchange, ImmutableSortedSet<string> Conditions)> pending = new([(exchange, Always)]);
        while (pending.TryDequeue(out var next) && budget.TrySpend(next.Conditions.Count + 1))
        {
            if (visited.Add((next.Exchange, TextOf(next.Conditions))))
                Follow(next.Exchange, next.Conditions, pending);
        }
    }

    public bool IsEmpty => _paths.Count == 0;

    public IReadOnlySet<TopicId> Targets => field ??= _paths.Select(each => each.Target).ToHashSet();

    /// <summary>What an exchange can reach under any conditions. The cost is linear, so it needs no budget.</summary>
    public static IEnumerable<TopicId> TargetsOf(ClusterImage image, string host, string exchange) =>
        from found in ExchangesFrom(image, host, exchange)
        from binding in found.Bindings
        where binding.Kind != BindingKind.Exchange
        select binding.Target;

    /// <summary>An exchange, if it exists, and those that it can pass a message to.</summary>
    public static IEnumerable<ExchangeImage> ExchangesFrom(ClusterImage image, string host, string exchange)
    {
        HashSet<string> visited = [exchange];
        for (Queue<string> pending = new(visited); pending.TryDequeue(out string? name);)
        {
            if (image.Topology.FindExchange(host, name) is not { } found)
                continue;
            yield return found;
            if (found.Declaration.Alternate is { } alternate && visited.Add(alternate))
                pending.Enqueue(alternate);
            foreach (BindingDeclaration binding in found.Bindings)
            {
                if (binding.Kind == BindingKind.Exchange && visited.Add(binding.Destination))
                    pending.Enqueue(binding.Destination);
            }
        }
    }

    /// <summary>Whether every message reaches a target that counts.</summary>
    public bool IsTotalTo(Func<TopicId, bool> counts) => _byConditions.GetValueOrDefault("")?.Any(counts) == true;

    /// <summary>The targets that no longer get some of their messages.</summary>
    public IEnumerable<TopicId> TargetsCutOffIn(Routes later) => _paths
        .Where(path => !later.Reaches(path.Conditions, targets => targets.Contains(path.Target)))
        .Select(path => path.Target).Distinct();

    /// <summary>The targets of the messages that no longer reach any target.</summary>
    /// <param name="counted">Whether a target counts in these routes.</param>
    /// <param name="counts">Whether it counts in the later ones.</param>
    public IEnumerable<TopicId> TargetsOfUnroutedIn(
        Routes later, Func<TopicId, bool> counted, Func<TopicId, bool> counts) => _paths
        .Where(path => counted(path.Target) && !later.Reaches(path.Conditions, targets => targets.Any(counts)))
        .Select(path => path.Target).Distinct();

    private static string? KeyOf(IEnumerable<string> conditions) =>
        conditions.FirstOrDefault(each => each.StartsWith(KeyIs, StringComparison.Ordinal))?[KeyIs.Length..];

    private static string TextOf(ImmutableSortedSet<string> conditions) => string.Join('\n', conditions);

    private bool Reaches(ImmutableSortedSet<string> conditions, Func<HashSet<TopicId>, bool> suffice)
    {
        if (conditions.Append(TextOf(conditions)).Append("")
            .Any(each => _byConditions.TryGetValue(each, out HashSet<TopicId>? targets) && suffice(targets)))
        {
            return true;
        }

        // A pattern may match a key that had its own binding.
        return _start.Key is null && KeyOf(conditions) is { } key
            && new Routes(_start.Image, _start.Host, _start.Exchange, key, _budget, _nesting)
                .Reaches(conditions, suffice);
    }

    private void Follow(
        string name, ImmutableSortedSet<string> conditions, Queue<(string, ImmutableSortedSet<string>)> pending)
    {
        (ClusterImage image, string host, _, string? key) = _start;
        if (name == "" && key is null)
            Add(TopicId.Empty, conditions.Add("a queue's name"));
        else if (name == "" && image.FindQueueId(host, key!) is { } queue)
            Add(queue, conditions);
        if (name == "" || image.Topology.FindExchange(host, name) is not { } exchange)
            return;

        // A message that matches a binding is kept from the alternate exchange, even if that binding leads nowhere.
        (bool matchesAll, ImmutableSortedSet<string> unmatched) = (false, conditions);
        foreach ((BindingDeclaration binding, string? condition) in Candidates(exchange))
        {
            ImmutableSortedSet<string> all = condition is null ? conditions : conditions.Add(condition);
            if (!_budget.TrySpend(all.Count + 1))
                return;
            matchesAll |= condition is null;
            if (binding.Kind != BindingKind.Exchange)
            {
                Add(binding.Target, all);
                continue;
            }

            pending.Enqueue((binding.Destination, all));
            if (condition is not null && exchange.Declaration.Alternate is not null && !DeliversAll(binding, all))
                unmatched = unmatched.Add($"not {condition}");
        }

        if (!matchesAll && exchange.Declaration.Alternate is { } alternate)
            pending.Enqueue((alternate, unmatched));

        bool DeliversAll(BindingDeclaration binding, ImmutableSortedSet<string> all) => _nesting < MaxNesting
            && new Routes(image, host, binding.Destination, key ?? KeyOf(all), _budget, _nesting + 1)
                .Reaches(all, _ => true);
    }

    /// <summary>The bindings that can match. The condition is null for those that match every message.</summary>
    private IEnumerable<(BindingDeclaration, string? Condition)> Candidates(ExchangeImage exchange)
    {
        IEnumerable<BindingDeclaration>? matching = (exchange.Declaration.MatchType, _start.Key) switch
        {
            (ExchangeDeclaration.Direct, { } key) => exchange.Keys.Child(key)?.Bindings ?? BindingDeclaration.None,
            (ExchangeDeclaration.Topic, { } key) => exchange.Keys.Match(key).SelectMany(node => node.Bindings),
            _ => null,
        };
        return (matching ?? exchange.Bindings).Select(each => (each, matching is null ? ConditionOf(each) : null));

        string? ConditionOf(BindingDeclaration binding) => (exchange.Declaration.MatchType, binding.RoutingKey) switch
        {
            (ExchangeDeclaration.Topic, "#") => null,
            (ExchangeDeclaration.Topic, var pattern) when pattern.AsSpan().ContainsAny('*', '#') => $"like {pattern}",
            (ExchangeDeclaration.Topic or ExchangeDeclaration.Direct, var key) => KeyIs + key,
            (ExchangeDeclaration.Headers, _) when !binding.Arguments.IsEmpty => $"headers {binding.Arguments}",
            _ => null,
        };
    }

    private void Add(TopicId target, ImmutableSortedSet<string> conditions)
    {
        _paths.Add((target, conditions));
        string text = TextOf(conditions);
        _byConditions.TryAdd(text, []);
        _byConditions[text].Add(target);
    }
}

/// <summary>Limits the time and memory of one review, since bound exchanges can have very many paths.</summary>
internal sealed class RouteBudget
{
    private long _left = 200_000;

    public bool IsSpent => _left < 0;

    public bool TrySpend(int steps) => (_left -= steps) >= 0;
}
