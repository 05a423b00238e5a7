using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata.Exchanges;

/// <summary>
/// The queues and topics that an exchange can route to, each with the conditions on a message. Comparing two shows
/// whether some message would lose its route, without knowing the messages. Not thread-safe.
/// </summary>
internal sealed class Routes
{
    /// <summary>Exchanges that are bound to each other can have exponentially many paths.</summary>
    private const int MaxVisits = 1000;
    private const string KeyIs = "key ";

    private static readonly ImmutableSortedSet<string> Always =
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    private readonly (ClusterImage Image, string Host, string Exchange, string? Key) _start;
    private readonly List<(TopicId Target, ImmutableSortedSet<string> Conditions)> _paths = [];
    private readonly Dictionary<string, HashSet<TopicId>> _byConditions = [];

    /// <param name="key">The routing key of all messages; null if they can have any.</param>
    public Routes(ClusterImage image, string host, string exchange, string? key = null)
    {
        _start = (image, host, exchange, key);
        HashSet<(string, string)> visited = [];
        Queue<(string Exchange, ImmutableSortedSet<string> Conditions)> pending = new([(exchange, Always)]);
        while (pending.TryDequeue(out var next) && visited.Count < MaxVisits)
        {
            if (visited.Add((next.Exchange, TextOf(next.Conditions))))
                Follow(next.Exchange, next.Conditions, pending);
        }
    }

    public bool IsEmpty => _paths.Count == 0;

    /// <summary>Whether every message reaches some target.</summary>
    public bool IsTotal => _byConditions.ContainsKey("");

    public IReadOnlySet<TopicId> Targets => field ??= _paths.Select(each => each.Target).ToHashSet();

    /// <summary>In the order of the bindings.</summary>
    public IEnumerable<TopicId> OrderedTargets => _paths.Select(each => each.Target).Distinct();

    /// <summary>The targets that no longer get some of their messages.</summary>
    public IEnumerable<TopicId> TargetsCutOffIn(Routes later) => _paths
        .Where(path => !later.Reaches(path.Conditions, targets => targets.Contains(path.Target)))
        .Select(path => path.Target).Distinct();

    /// <summary>The targets of the messages that no longer reach any target.</summary>
    /// <param name="ignored">Does not count as a target.</param>
    public IEnumerable<TopicId> TargetsOfUnroutedIn(Routes later, TopicId? ignored = null) => _paths
        .Where(path => path.Target != ignored
            && !later.Reaches(path.Conditions, targets => targets.Any(target => target != ignored)))
        .Select(path => path.Target).Distinct();

    private static string TextOf(ImmutableSortedSet<string> conditions) => string.Join('\n', conditions);

    private bool Reaches(ImmutableSortedSet<string> conditions, Func<HashSet<TopicId>, bool> suffice)
    {
        if (conditions.Append(TextOf(conditions)).Append("")
            .Any(each => _byConditions.TryGetValue(each, out HashSet<TopicId>? targets) && suffice(targets)))
        {
            return true;
        }

        // A pattern may match a key that had its own binding.
        return _start.Key is null
            && conditions.FirstOrDefault(each => each.StartsWith(KeyIs, StringComparison.Ordinal)) is { } key
            && new Routes(_start.Image, _start.Host, _start.Exchange, key[KeyIs.Length..]).Reaches(conditions, suffice);
    }

    private void Follow(
        string name, ImmutableSortedSet<string> conditions, Queue<(string, ImmutableSortedSet<string>)> pending)
    {
        (ClusterImage image, string host, _, string? key) = _start;
        if (name == "" && key is null)
            Add(TopicId.Empty, conditions.Add("a queue's name"));
        else if (name == "" && image.FindQueue(host, key!) is { } queue)
            Add(queue.Id, conditions);
        if (name == "" || image.Topology.FindExchange(host, name) is not { } exchange)
            return;

        // A message that matches a binding is kept from the alternate exchange, even if that binding leads nowhere.
        (bool matchesAll, ImmutableSortedSet<string> unmatched) = (false, conditions);
        foreach ((BindingDeclaration binding, string? condition) in Candidates(exchange))
        {
            ImmutableSortedSet<string> all = condition is null ? conditions : conditions.Add(condition);
            matchesAll |= condition is null;
            if (binding.Kind != BindingKind.Exchange)
                Add(binding.Target, all);
            else if (IsDeadEnd(binding.Destination))
                unmatched = unmatched.Add($"not {condition}");
            else
                pending.Enqueue((binding.Destination, all));
        }

        if (!matchesAll && exchange.Declaration.Alternate is { } alternate)
            pending.Enqueue((alternate, unmatched));

        bool IsDeadEnd(string other) =>
            image.Topology.FindExchange(host, other) is { Bindings.IsEmpty: true, Declaration.Alternate: null };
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
