using System.Collections.Immutable;
using Broker.Metadata.Exchanges;

namespace Broker.Metadata;

/// <summary>The names and prefixes whose topics no request may discard data of (decision 0123). Immutable.</summary>
internal sealed record ProtectedNames(ImmutableSortedSet<string> Names, ImmutableSortedSet<string> Prefixes)
{
    public const int MaxCount = 10_000;
    public const string Stays = "it cannot be deleted";

    private const int MaxNamed = 3;

    /// <summary>Part of every refusal.</summary>
    private const string Remedy = "broker protection remove";

    public static ProtectedNames None { get; } = new(
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal),
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal));

    public bool IsEmpty => Names.IsEmpty && Prefixes.IsEmpty;

    public IEnumerable<ProtectionChanged> All =>
        Names.Select(name => new ProtectionChanged(name, IsPrefix: false))
            .Concat(Prefixes.Select(prefix => new ProtectionChanged(prefix, IsPrefix: true)));

    /// <summary>Tells a protection from the limits that have the same error code.</summary>
    public static bool IsRefusal(string? message) => message?.Contains(Remedy, StringComparison.Ordinal) == true;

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
    /// messages.
    /// </summary>
    public static IEnumerable<ProtectionChanged> Covering(ClusterImage image, string topic)
    {
        IEnumerable<ProtectionChanged> found = CoveringName(image, topic);
        if (image.Protections.IsEmpty || IsExempt(image, topic))
            return found;
        if (image.FindTopic(topic) is { } own && image.Topology.FindQueue(own.Id) is { HoldsDelays: true } delays
            && !image.TopicRestores.ContainsKey(own.Id))
        {
            found = found.Union(DelayProtection.Covering(image, delays));
        }

        return image.Totals.GroupsByDeadLetterTopic.GetValueOrDefault(topic) is not { } groups ? found : found.Union(
            groups.Where(group => image.FindTopic(group) is { Settings.IsQueue: true })
                .SelectMany(queue => CoveringName(image, queue)));
    }

    /// <summary>Those that cover a topic whatever the queues' configs are. The most specific one is first.</summary>
    /// <remarks>None covers a topic that is being restored, because deleting it cancels the restore.</remarks>
    public static IEnumerable<ProtectionChanged> CoveringName(ClusterImage image, string topic) =>
        image.FindTopic(topic) is { } found && image.TopicRestores.ContainsKey(found.Id) ? [] : OfName(image, topic);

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
        if (DeclaredNameOf(image, topic) is { } declared && declared != topic && all.Names.Contains(declared)
            && TopicOwners.MayProtect(image, declared, topic))
        {
            yield return new(declared, IsPrefix: false);
        }

        // The letters outlive an expired queue, so it does not matter which topic has the queue's name now.
        if (DeadLetterTopics.IsDefaultName(topic) && topic[..^QueueConfigs.DeadLetterSuffix.Length] is var queue
            && all.Names.Contains(queue))
        {
            yield return new(queue, IsPrefix: false);
        }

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

    public static Refusal? RefuseDeletion(ClusterImage image, string topic) => Refuse(image, topic, Stays);

    /// <summary>A protection leaves a queue's expiry in force. Any other deletion of that queue never begins.</summary>
    public static bool IsExpiring(ClusterImage image, TopicImage topic) =>
        image.QueueDeletions.GetValueOrDefault(topic.Name)?.Topic == topic.Id
        && new RuleResolver(image, topic.Name).ExpiresMs is not null;

    /// <summary>Otherwise, deleting an exchange or binding would discard a protected queue's dead letters.</summary>
    public static bool KeepsUnrouted(ClusterImage image, QueueDeclaration queue) =>
        queue is { IsTransient: false, HoldsDelays: false } && Covering(image, queue.Topic).Any();

    /// <summary>Whether the state of the share group with this name decides which records a topic keeps.</summary>
    public static bool HasJobs(ClusterImage image, string name) => image.FindTopic(name) is { } topic
        && (topic.Settings.IsQueue || DeadLetterTopics.IsDefaultName(name)
            || image.Totals.GroupsByDeadLetterTopic.ContainsKey(name));

    /// <summary>Internal topics, and queues that end with their clients.</summary>
    public static bool IsExempt(ClusterImage image, string name) => GeneratedTopics.IsOfBroker(name)
        || (image.FindTopic(name) is { } topic
            && image.Topology.FindQueue(topic.Id) is { IsAutoDelete: true } or { IsExclusive: true });

    public bool Contains(ProtectionChanged protection) =>
        (protection.IsPrefix ? Prefixes : Names).Contains(protection.Name);

    public ProtectedNames Apply(ProtectionChanged change) => change switch
    {
        { IsPrefix: true, IsProtected: true } => this with { Prefixes = Prefixes.Add(change.Name) },
        { IsPrefix: true } => this with { Prefixes = Prefixes.Remove(change.Name) },
        { IsProtected: true } => this with { Names = Names.Add(change.Name) },
        _ => this with { Names = Names.Remove(change.Name) },
    };

    /// <summary>A declared queue's topic has another name if that one was illegal or taken.</summary>
    private static string? DeclaredNameOf(ClusterImage image, string topic) =>
        image.FindTopic(topic) is { } found && image.Topology.FindQueue(found.Id) is { HoldsDelays: false } queue
            ? TopologyNames.PrefixOf(queue.VirtualHost) + queue.Name
            : null;
}
