using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;

namespace Broker.Metadata;

internal enum SubjectKind
{
    /// <summary>A topic, a replicated queue or a share group.</summary>
    Name,
    TransientQueue,

    /// <summary>An exchange's alternate exchange.</summary>
    Alternate,

    /// <summary>All waiting messages that an exchange routes.</summary>
    Exchange,

    /// <summary>The dead letters that the default exchange routes to a queue.</summary>
    NamedQueue,
    Policy,
    OperatorPolicy,

    /// <summary>All topics and queues that inherit a default.</summary>
    Defaults,

    /// <summary>Protections and running copies. Lifting one requests that a topic follow its own rules again.</summary>
    Safeguards,

    /// <summary>What makes a broker refuse requests: ACLs, passwords, team limits, and a queue's deletion.</summary>
    Admission,
}

/// <summary>A part of the metadata in which a record may discard data, or change what brokers enforce.</summary>
internal readonly record struct ReviewSubject(SubjectKind Kind, string Name = "", string Host = "")
{
    /// <summary>Every type of record has a case here, so that a new one must state whether it can discard.</summary>
    /// <param name="image">Before the change that the record is part of.</param>
    public static IEnumerable<ReviewSubject> Of(MetadataRecord record, ClusterImage image) => record switch
    {
        TopicCreated created => [Named(created.Name)],
        TopicDeleted deleted => image.FindTopic(deleted.Topic) is { } topic ? OfRemoval(topic, image) : [],
        TopicConfigsChanged changed => image.FindTopic(changed.Topic) is not { } topic ? []
            : image.FindQueue(topic) is not null && changed.Configs.GetValueOrDefault(QueueConfigs.IsQueue) != "true"
                ? OfRemoval(topic, image)
            : [Named(topic.Name)],
        GroupConfigsChanged changed => [Named(changed.Group)],
        QueueOverrides set => image.FindTopic(set.Queue) is { } topic ? [Named(topic.Name)] : [],
        BrokerConfigsChanged => [new(SubjectKind.Defaults)],
        ProtectionChanged or TopicCopyChanged => [new(SubjectKind.Safeguards)],
        AccessChanged or FormerPasswords or TeamSet or TeamRemoved or QueueDeletionChanged { Deletion: not null } =>
            [new(SubjectKind.Admission)],
        QueueDeclaration queue => [Of(queue)],
        ExchangeDeclaration exchange => [new(SubjectKind.Alternate, exchange.Name, exchange.VirtualHost)],
        PolicyDeclaration policy =>
            [new(policy.IsOperator ? SubjectKind.OperatorPolicy : SubjectKind.Policy, policy.Name, policy.VirtualHost)],
        PoliciesApplied { Queue.IsEmpty: false } applied =>
            image.FindQueue(applied.Queue)?.Declaration is { } queue ? [Of(queue)] : [],
        PoliciesApplied applied => [new(SubjectKind.Exchange, applied.Name, applied.VirtualHost)],

        // It may keep messages from the alternate exchange, and lead nowhere.
        BindingDeclaration binding => binding.Kind == BindingKind.Exchange ? [SourceOf(binding)] : [],
        DeclarationRemoved { Declaration: BindingDeclaration binding } => [SourceOf(binding)],
        DeclarationRemoved { Declaration: ExchangeDeclaration exchange } =>
            [new(SubjectKind.Exchange, exchange.Name, exchange.VirtualHost)],
        DeclarationRemoved { Declaration: QueueDeclaration queue } =>
        [
            Of(queue), new(SubjectKind.NamedQueue, queue.Name, queue.VirtualHost),
            .. image.Topology.BindingsTo(queue.Id).Select(SourceOf),
        ],

        // A policy takes effect through PoliciesApplied. Only a virtual host without queues is deleted.
        DeclarationRemoved { Declaration: PolicyDeclaration or VirtualHostDeclaration } => [],

        // These report what has happened, so they cannot be refused. A transient queue ends with its broker, and a
        // static setting can only raise one of the KeptValues.
        BrokerRegistered or BrokerFenced or BrokerUnfenced or StaticSettingsReported or LeadershipReported => [],

        // The same entry commits the values that only this broker requested.
        BrokerUnregistered => [],

        // These change neither a rule nor a route. A move copies a replica before it deletes one.
        ClusterCreated or FeatureLevelRaised or ReplicationDefaultSet or SingleReplicaCreated or PartitionsAdded
            or ProducerIdsAllocated or PartitionsReassigned or ReassignmentsFinished or PartitionsPinned
            or BrokerDraining or RemoteStorageClaimed or QueueDeletionChanged or TopicRestoreChanged or TopicCharged
            or VirtualHostDeclaration or MessageKeyCreated or OffsetGapsRestored or TopicOriginChanged => [],

        // Existing queues keep their types, and so their policies.
        VirtualHostConfigured => [],
        _ => throw new NotSupportedException($"{record.GetType().Name} does not state whether it can discard data."),
    };

    public static ReviewSubject Named(string name) => new(SubjectKind.Name, name);

    private static ReviewSubject Of(QueueDeclaration queue) =>
        queue.Kind.IsInMemory ? new(SubjectKind.TransientQueue, queue.Name, queue.VirtualHost) : Named(queue.Topic);

    private static ReviewSubject SourceOf(BindingDeclaration binding) =>
        new(SubjectKind.Exchange, binding.Source, binding.VirtualHost);

    private static IEnumerable<ReviewSubject> OfRemoval(TopicImage topic, ClusterImage image) =>
    [
        Named(topic.Name),
        .. image.Topology.BindingsTo(topic.Id).Select(SourceOf),
        .. image.FindQueue(topic)?.Declaration is { } queue
            ? [new(SubjectKind.NamedQueue, queue.Name, queue.VirtualHost)]
            : from host in image.Topology.Hosts
              where image.FindQueue(topic) is not null && topic.Name.StartsWith(host.Value, StringComparison.Ordinal)
              select new ReviewSubject(SubjectKind.NamedQueue, topic.Name[host.Value.Length..], host.Key),
    ];
}
