using System.Collections.Immutable;
using Broker.Metadata.Exchanges;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// A queue of any kind, or another share group, as one <see cref="ClusterImage"/> has it: the only source of its names,
/// kind, state, rules, dead-letter target and protections (docs/design/data-safety.md). It is derived at each look-up
/// and never stored, so it is also right for an image that a review or a restore has drafted. It refers to its whole
/// image, so keep its id or its rules instead of it. Immutable.
/// </summary>
internal sealed class QueueImage
{
    private readonly ClusterImage _image;

    /// <param name="topic">The topic with this name, if any. It need not belong to the group.</param>
    internal QueueImage(ClusterImage image, string name, TopicImage? topic)
    {
        (_image, Name) = (image, name);
        Declaration = topic is { Settings.IsQueue: true } ? image.Topology.FindDeclared(topic.Id) : null;
        Kind = Declaration?.Kind ?? KindOfUndeclared(name, topic);
        Topic = Kind.ReadsNamesake ? topic : null;
    }

    internal QueueImage(ClusterImage image, QueueDeclaration queue)
    {
        (_image, Name, Kind) = (image, queue.Topic, queue.Kind);
        Declaration = queue.IsNative ? null : Kind.IsInMemory ? queue : image.Topology.FindDeclared(queue.Id) ?? queue;
        Topic = Kind.IsInMemory ? null : image.FindTopic(queue.Id);
        Address = Declaration ?? queue;
    }

    public QueueKind Kind { get; }

    /// <summary>Of its topic and share group. A queue in memory has neither, but ACLs use this name.</summary>
    public string Name { get; }

    /// <summary>A new queue never has an old id. Empty for a share group without a topic of its own.</summary>
    public TopicId Id => Topic?.Id ?? Address?.Id ?? TopicId.Empty;

    /// <summary>The name that means only this queue in admin operations, whatever else has its name.</summary>
    public string ExactId => Kind.IsInMemory ? TransientIds.Of(Id) : Name;

    /// <summary>The topic of a kind that reads its namesake; otherwise null.</summary>
    public TopicImage? Topic { get; }

    /// <summary>Null unless it was declared in a virtual host.</summary>
    public QueueDeclaration? Declaration { get; }

    /// <summary>
    /// Its virtual host and its name there. A native queue has one only if it was looked up in a virtual host.
    /// </summary>
    public QueueDeclaration? Address { get => field ?? Declaration; }

    /// <summary>The broker that has a queue in its memory; otherwise null.</summary>
    public BrokerId? Owner => Kind.IsInMemory ? Declaration!.Owner : null;

    public QueueState State =>
        Deletion is { } deletion && _image.FindTopic(deletion.Topic) is not null ? QueueState.Deleting : PriorState;

    /// <summary>Its state without a deletion in progress, to which it returns if that is refused.</summary>
    public QueueState PriorState => Topic is not { Id: var id } ? QueueState.Live
        : _image.TopicRestores.ContainsKey(id) ? QueueState.Restoring
        : _image.RunningCopyOf(id) is not null ? QueueState.Copying
        : QueueState.Live;

    /// <summary>The deletion in progress under this name. It outlasts the topic, until the group is deleted.</summary>
    public QueueDeletion? Deletion => Kind.IsInMemory ? null : _image.QueueDeletions.GetValueOrDefault(Name);

    /// <summary>With the built-in defaults, for a caller that reads none that a broker can set.</summary>
    public QueueRules Rules => field ??= Resolver.Resolve();

    /// <summary>The configured or default dead-letter topic, which need not exist. Null for none.</summary>
    public string? DeadLetterTopic => Resolver.DeadLetterTopicName is [_, ..] name ? name : null;

    /// <summary>
    /// The topic in which its dead letters wait, if any. A consumer group's handler writes them itself, by default to a
    /// topic that no config names.
    /// </summary>
    public string? WaitingLetters => Kind.IsInMemory ? null
        : Rules.HasDeadLetters || _image.ConfigsOfGroup(Name).ContainsKey(ShareConfigTable.DeadLetterTopic)
            ? DeadLetterTopic
        : DefaultDeadLetters is { Settings.IsQueue: false } topic ? topic.Name
        : null;

    /// <summary>The topic that has the default name for its dead letters, whatever its rules are.</summary>
    public TopicImage? DefaultDeadLetters =>
        Kind.IsInMemory ? null : _image.FindTopic(QueueConfigs.DeadLetterTopicOf(Name));

    /// <summary>Empty for the default exchange, and null for none. A dead-letter topic takes precedence.</summary>
    public string? DeadLetterExchange => Declaration?.Settings.DeadLetterExchange;

    /// <summary>
    /// The protections of its jobs, the most specific one first. A share group has those of the topic with its name
    /// only if that is a queue or takes dead letters: only then does its state decide which records are kept.
    /// </summary>
    public IEnumerable<ProtectionChanged> Protections => Topic is not null
        || (!Kind.IsInMemory && _image.FindTopic(Name) is not null
            && _image.Totals.GroupsByDeadLetterTopic.ContainsKey(Name))
            ? ProtectedNames.Covering(_image, Name)
            : [];

    /// <summary>Whether dead letters that match no binding wait for one, by its strategy or a protection.</summary>
    public bool KeepsUnrouted => Resolver.KeepsUnrouted || (!Kind.RoutesWhenDue && Protections.Any());

    /// <summary>Whether it is deleted when its clients leave, so that no protection covers it.</summary>
    public bool EndsWithClients => Kind switch
    {
        QueueKind.Temporary or QueueKind.DirectReply => true,
        QueueKind.Declared or QueueKind.Transient => Declaration!.IsAutoDelete || Declaration.IsExclusive,
        QueueKind.Native or QueueKind.Delay or QueueKind.DeadLetters or QueueKind.Subscription
            or QueueKind.ShareGroup => false,
    };

    /// <summary>A protection leaves a queue's expiry in force. Any other deletion of that queue never begins.</summary>
    public bool IsExpiring => State.IsDeleting && Resolver.ExpiresMs is not null;

    /// <summary>Whether it is created without a dead-letter topic, so that a reset of that config means none.</summary>
    public bool OmitsDeadLetterTopic => Kind switch
    {
        QueueKind.Temporary => true,
        QueueKind.Declared or QueueKind.Delay => DeadLetterExchange is not null,
        QueueKind.Native or QueueKind.Transient or QueueKind.DirectReply or QueueKind.DeadLetters
            or QueueKind.Subscription or QueueKind.ShareGroup => false,
    };

    /// <summary>The group configs whose defaults differ for its kind.</summary>
    public ImmutableDictionary<string, string> ConfigDefaults => Kind switch
    {
        QueueKind.Native or QueueKind.Declared or QueueKind.Temporary or QueueKind.Delay =>
            QueueConfigs.SafeGroupDefaults
                .Add(ShareConfigTable.IsolationLevel, "read_committed")
                .Add(ShareConfigTable.DeadLetterTopic, Name + QueueConfigs.DeadLetterSuffix),
        QueueKind.DeadLetters => QueueConfigs.SafeGroupDefaults.Add(ShareConfigTable.IsolationLevel, "read_committed"),
        QueueKind.Subscription => SubscriptionConfigs.Defaults(Name),
        QueueKind.Transient or QueueKind.DirectReply or QueueKind.ShareGroup =>
            ImmutableDictionary<string, string>.Empty,
    };

    /// <summary>They change only with its topic.</summary>
    public QueueTerms Terms => Kind.OwnsTopic
        ? new(Kind, Rules.MaxLength, Rules.DropsBeyondLength is null ? Rules.MaxLength : null)
        : new(Kind);

    /// <summary>That of its <see cref="Rules"/>, for the path of every write, which cannot resolve them all.</summary>
    public ShareOrdering Ordering => Kind.IsInMemory ? default
        : RuleResolver.OrderingOf(_image.ConfigsOfGroup(Name).GetValueOrDefault(ShareConfigTable.Ordering));

    private RuleResolver Resolver => field ??= new(_image, this);

    /// <summary>The group whose default dead-letter topic has this name, or null. Neither need exist.</summary>
    public static string? SenderByName(string topic) =>
        DeadLetterTopics.IsDefaultName(topic) ? topic[..^QueueConfigs.DeadLetterSuffix.Length] : null;

    /// <param name="topic">The topic with this name, if any.</param>
    public static QueueKind KindOfUndeclared(string name, TopicImage? topic) =>
        topic is { Settings.IsQueue: true } ? GeneratedTopics.IsTemporary(name) ? QueueKind.Temporary : QueueKind.Native
        : topic is not null && DeadLetterTopics.IsDefaultName(name) ? QueueKind.DeadLetters
        : SubscriptionConfigs.IsDurable(name) ? QueueKind.Subscription
        : QueueKind.ShareGroup;

    public QueueRules RulesWith(QueueRules defaults, IReadOnlyList<ShareConfigBounds> bounds) =>
        Resolver.Resolve(defaults, bounds);

    /// <param name="rule">A constant of <see cref="RuleResolver"/>.</param>
    public RuleSource SourceOf(string rule) => Resolver.SourceOf(rule);
}
