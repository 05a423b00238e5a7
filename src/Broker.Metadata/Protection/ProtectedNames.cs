using System.Collections.Immutable;
using Broker.Metadata.Exchanges;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// The names and prefixes whose topics no request may discard data of (docs/design/data-safety.md). Immutable.
/// </summary>
internal sealed record ProtectedNames(ImmutableSortedSet<string> Names, ImmutableSortedSet<string> Prefixes)
{
    public const int MaxCount = 10_000;
    public const string Stays = "it cannot be deleted";

    private const int MaxNamed = 3;

    /// <summary>Part of every refusal. Release 1.4.0 recognizes a protection by it.</summary>
    private const string Remedy = "broker protection remove";

    public static ProtectedNames None { get; } = new(
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal),
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal));

    public bool IsEmpty => Names.IsEmpty && Prefixes.IsEmpty;

    public IEnumerable<ProtectionChanged> All =>
        Names.Select(name => new ProtectionChanged(name, IsPrefix: false))
            .Concat(Prefixes.Select(prefix => new ProtectionChanged(prefix, IsPrefix: true)));

    public static Plan Change(ClusterImage image, ProtectionChanged change)
    {
        ProtectedNames current = image.Protections;
        if (current.Contains(change) == change.IsProtected)
            return Plan.Nothing;
        string? problem = change switch
        {
            { IsProtected: false } => null,
            _ when TopicNames.Check(change.Name) is not null =>
                $"A protection needs a topic's name or its start: 1 to {TopicNames.MaxLength} ASCII letters, digits, "
                + "'.', '_' or '-', without a wildcard.",
            { IsPrefix: false } when IsExempt(image, change.Name) =>
                $"'{change.Name}' is internal or temporary, so the broker manages it, and it cannot be protected.",
            _ when current.Names.Count + current.Prefixes.Count >= MaxCount =>
                $"A cluster has at most {MaxCount} protections. Protect prefixes to need fewer.",
            _ => null,
        };
        return problem is null ? Plan.Of(change) : Plan.Refuse(RefusalReason.InvalidRequest, problem);
    }

    /// <summary>
    /// The protections of a topic, which need not exist, and of the queues that dead-letter to it or get its delayed
    /// messages. For a share group's jobs, use <see cref="QueueImage.Protections"/>.
    /// </summary>
    public static IEnumerable<ProtectionChanged> Covering(ClusterImage image, string topic)
    {
        if (image.Protections.IsEmpty || IsExempt(image, topic))
            return [];
        IEnumerable<string> senders = DeadLetterReferences.GroupsNaming(image, topic);
        return CoveringName(image, topic)
            .Union(image.FindQueue(topic) is { Kind.RoutesWhenDue: true } delays && !IsRestoring(image, topic)
                ? DelayProtection.Covering(image, delays)
                : [])
            .Union(senders.Where(at => image.FindQueue(at) is not null).SelectMany(at => CoveringName(image, at)));
    }

    /// <summary>The topics that a protection covers or would cover: the inverse of <see cref="Covering"/>.</summary>
    public static IEnumerable<string> CoveredBy(ClusterImage image, ProtectionChanged protection)
    {
        image = image with { Protections = None.Apply(protection) };
        string[] named = [.. TopicsNamedBy(image, protection)];
        IEnumerable<string?> reached = named
            .Select(each => image.ConfigsOfGroup(each).GetValueOrDefault(ShareConfigTable.DeadLetterTopic))
            .Concat(image.Topology.DelayQueueIds.Select(id => image.FindTopic(id)?.Name));
        return named.Union(reached.OfType<string>())
            .Where(topic => image.FindTopic(topic) is not null && Covering(image, topic).Any());
    }

    /// <summary>The topics that a protection would cover only as dead-letter topics, by config or by name.</summary>
    public static IEnumerable<string> DeadLettersUnder(ClusterImage image, ProtectionChanged protection)
    {
        image = image with { Protections = None.Apply(protection) };
        IEnumerable<string> configured =
            from queue in TopicsNamedBy(image, protection).Select(image.FindQueue).OfType<QueueImage>()
            where queue.DeadLetterTopic is { } target && Extending(image, queue.Name, target) is not []
            select queue.DeadLetterTopic;
        return image.GroupOf(protection.Name) is { DefaultDeadLetters.Name: var namesake } named
            && named.DeadLetterTopic != namesake && OfName(image, namesake).Any()
                ? configured.Append(namesake)
                : configured;
    }

    /// <summary>Those that cover a topic whatever the queues' configs are. The most specific one is first.</summary>
    public static IEnumerable<ProtectionChanged> CoveringName(ClusterImage image, string topic) =>
        IsRestoring(image, topic) ? [] : OfName(image, topic);

    /// <summary>The protections that would reach a dead-letter topic only through its queue.</summary>
    public static ProtectionChanged[] Extending(ClusterImage image, string queue, string deadLetters) =>
        IsExempt(image, deadLetters) ? [] : [.. OfName(image, queue).Except(OfName(image, deadLetters))];

    /// <summary>Like <see cref="CoveringName"/>, but also while the topic is being restored.</summary>
    public static IEnumerable<ProtectionChanged> OfName(ClusterImage image, string topic)
    {
        ProtectedNames all = image.Protections;
        if (all.IsEmpty || topic.Length > TopicNames.MaxLength || IsExempt(image, topic))
            yield break;

        if (all.Names.Contains(topic))
            yield return new(topic, IsPrefix: false);

        // A declared queue's topic has another name if that one was illegal or taken.
        if (image.FindQueue(topic) is { Kind.RoutesWhenDue: false, Declaration: { } own }
            && TopologyNames.PrefixOf(own.VirtualHost) + own.Name is var declared && declared != topic
            && all.Names.Contains(declared) && TopicOwners.MayProtect(image, declared, topic))
        {
            yield return new(declared, IsPrefix: false);
        }

        // The letters outlive an expired queue, so it does not matter which topic has the queue's name now.
        if (QueueImage.SenderByName(topic) is { } queue && all.Names.Contains(queue))
            yield return new(queue, IsPrefix: false);

        // A Streams application deletes the records that it has read there, or the topic would grow without limit.
        int longest = GeneratedTopics.IsRepartition(topic) ? 0 : topic.Length;
        for (int length = longest; length > 0; length--)
        {
            if (all.Prefixes.Contains(topic[..length]))
                yield return new(topic[..length], IsPrefix: true);
        }
    }

    /// <summary>Null unless the topic is protected.</summary>
    /// <param name="consequence">Completes "so", as <see cref="Stays"/> does.</param>
    public static Refusal? Refuse(ClusterImage image, string topic, string consequence) =>
        Refuse(Covering(image, topic), topic, consequence);

    /// <summary>Null if there are no protections.</summary>
    public static Refusal? Refuse(IEnumerable<ProtectionChanged> protections, string topic, string consequence) =>
        protections.Take(MaxNamed)
            .Select(each => $"`{Remedy} {each.Name}{(each.IsPrefix ? " --prefixed" : "")}`")
            .ToArray() is [_, ..] commands
            ? new(
                RefusalReason.Protected,
                $"'{topic}' is protected, so {consequence}. If you intend that, first run "
                + $"{string.Join(" and ", commands)}.")
            : null;

    /// <summary>Internal topics, and queues that end with their clients.</summary>
    public static bool IsExempt(ClusterImage image, string name) =>
        GeneratedTopics.IsOfBroker(name) || image.FindQueue(name) is { EndsWithClients: true };

    public bool Contains(ProtectionChanged protection) =>
        (protection.IsPrefix ? Prefixes : Names).Contains(protection.Name);

    public ProtectedNames Apply(ProtectionChanged change) => change switch
    {
        { IsPrefix: true, IsProtected: true } => this with { Prefixes = Prefixes.Add(change.Name) },
        { IsPrefix: true } => this with { Prefixes = Prefixes.Remove(change.Name) },
        { IsProtected: true } => this with { Names = Names.Add(change.Name) },
        _ => this with { Names = Names.Remove(change.Name) },
    };

    /// <summary>The inverse of <see cref="OfName"/>, for an image that has only this protection.</summary>
    private static IEnumerable<string> TopicsNamedBy(ClusterImage image, ProtectionChanged protection)
    {
        string name = protection.Name;
        IEnumerable<string> candidates = protection.IsPrefix ? image.TopicsStartingWith(name) : (
            from host in image.Topology.Hosts
            where name.StartsWith(host.Value, StringComparison.Ordinal)
            select image.Topology.FindDeclared(host.Key, name[host.Value.Length..])?.Topic)
            .OfType<string>().Union([name, name + QueueConfigs.DeadLetterSuffix]);
        return candidates.Where(topic => image.FindTopic(topic) is not null && OfName(image, topic).Any());
    }

    /// <summary>No protection covers such a topic, because deleting it cancels the restore.</summary>
    private static bool IsRestoring(ClusterImage image, string topic) =>
        image.FindTopic(topic) is { } found && image.TopicRestores.ContainsKey(found.Id);
}
