using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;

namespace Broker.Server.Controller.Messages;

/// <summary>
/// A broker's request to the metadata leader. Sent as JSON: requests are rare and small, and stay readable in a packet
/// capture.
/// </summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "ask")]
[JsonDerivedType(typeof(RegisterBroker), "register")]
[JsonDerivedType(typeof(BrokerHeartbeat), "heartbeat")]
[JsonDerivedType(typeof(CreateTopics), "create-topics")]
[JsonDerivedType(typeof(DeleteTopics), "delete-topics")]
[JsonDerivedType(typeof(AtomicChange), "atomic-change")]
[JsonDerivedType(typeof(BeginQueueDeletion), "begin-queue-deletion")]
[JsonDerivedType(typeof(CommitQueueDeletion), "commit-queue-deletion")]
[JsonDerivedType(typeof(EndQueueDeletion), "end-queue-deletion")]
[JsonDerivedType(typeof(BeginTopicRestore), "begin-topic-restore")]
[JsonDerivedType(typeof(EndTopicRestore), "end-topic-restore")]
[JsonDerivedType(typeof(ChangeTopicCopy), "change-topic-copy")]
[JsonDerivedType(typeof(CreatePartitions), "create-partitions")]
[JsonDerivedType(typeof(AllocateProducerIds), "producer-ids")]
[JsonDerivedType(typeof(ReassignPartitions), "reassign")]
[JsonDerivedType(typeof(FinishReassignments), "finish-reassignments")]
[JsonDerivedType(typeof(RaiseFeatureLevel), "raise-feature-level")]
[JsonDerivedType(typeof(StartDrain), "start-drain")]
[JsonDerivedType(typeof(AlterTopicConfigs), "alter-topic-configs")]
[JsonDerivedType(typeof(AlterBrokerConfigs), "alter-broker-configs")]
[JsonDerivedType(typeof(AlterGroupConfigs), "alter-group-configs")]
[JsonDerivedType(typeof(AlterAccess), "alter-access")]
[JsonDerivedType(typeof(RotatePassword), "rotate-password")]
[JsonDerivedType(typeof(FinishRotation), "finish-rotation")]
[JsonDerivedType(typeof(SpendPassword), "spend-password")]
[JsonDerivedType(typeof(RequireNoNewRestore), "require-no-new-restore")]
[JsonDerivedType(typeof(ChangeTopology), "change-topology")]
[JsonDerivedType(typeof(ChangePolicies), "change-policies")]
[JsonDerivedType(typeof(SetTeam), "set-team")]
[JsonDerivedType(typeof(RemoveTeam), "remove-team")]
[JsonDerivedType(typeof(ChangeProtection), "change-protection")]
[JsonDerivedType(typeof(UnregisterBroker), "unregister")]
[JsonDerivedType(typeof(DescribeBalancer), "describe-balancer")]
internal abstract record ControllerRequest
{
    /// <summary>The request to send after an attempt whose outcome is unknown.</summary>
    public virtual ControllerRequest Again() => this;
}

internal sealed record RegisterBroker(BrokerWish Wish) : ControllerRequest
{
    /// <summary>See <see cref="StaticSettingsReported"/>.</summary>
    public IReadOnlyDictionary<string, string>? Settings { get; init; }
}

internal sealed record UnregisterBroker(BrokerId Broker) : ControllerRequest
{
    /// <summary>An earlier attempt may have been committed, so a missing registration means success.</summary>
    public bool MayBeDone { get; init; }

    public override ControllerRequest Again() => this with { MayBeDone = true };
}

/// <summary>A broker's heartbeat, with the changes to the partitions that it leads.</summary>
internal sealed record BrokerHeartbeat(
    BrokerId Broker, ProcessIncarnation Process, ImmutableArray<LeadershipReport> Reports, bool Leaving)
    : ControllerRequest
{
    /// <summary>How full the broker's disk is.</summary>
    public int DiskPercent { get; init; }

    /// <summary>The broker asks to be fenced: its disk is hung, or it has no two-way link.</summary>
    public bool IsImpaired { get; init; }
}

internal sealed record DescribeBalancer(bool IsPreview) : ControllerRequest;

internal sealed record CreateTopics(ImmutableArray<TopicWish> Wishes, bool ValidateOnly) : ControllerRequest;

internal sealed record DeleteTopics(ImmutableArray<TopicId> Topics) : ControllerRequest;

/// <summary>Topic creations and config changes that are committed together, or not at all.</summary>
internal sealed record AtomicChange(ImmutableArray<ControllerRequest> Steps) : ControllerRequest;

/// <summary>Changes nothing if a deletion of this topic is in progress, so that the sender joins it.</summary>
internal sealed record BeginQueueDeletion(string Queue, QueueDeletion Deletion) : ControllerRequest;

/// <summary>Deletes a queue's topics and group configs, unless the deletion was rolled back.</summary>
/// <param name="Partitions">The total of these topics when they were checked.</param>
internal sealed record CommitQueueDeletion(string Queue, long Index, ImmutableArray<TopicId> Topics, int Partitions)
    : ControllerRequest;

/// <param name="IsRollback">Applies only before the commit; otherwise the request applies only after it.</param>
internal sealed record EndQueueDeletion(string Queue, long Index, bool IsRollback) : ControllerRequest;

/// <summary>Creates a topic that serves no clients until its restore has ended.</summary>
/// <param name="Gaps">Null if the source has none, and below <see cref="FeatureLevel.RestoredGaps"/>.</param>
internal sealed record BeginTopicRestore(TopicWish Topic, TopicRestore Restore, PartitionGap[]? Gaps = null)
    : ControllerRequest;

internal sealed record EndTopicRestore(TopicId Topic) : ControllerRequest;

/// <summary>Refused unless the topic's state is still <paramref name="Before"/>, or already the new one.</summary>
/// <param name="Origin">Null if it stays, and below <see cref="FeatureLevel.TopicOrigins"/>.</param>
/// <param name="Gaps">All offset gaps of the topic. Null like the origin.</param>
internal sealed record ChangeTopicCopy(
    TopicId Topic, TopicCopyState? Before, TopicCopyState? After, TopicOrigin? Origin = null,
    PartitionGap[]? Gaps = null)
    : ControllerRequest;

internal sealed record CreatePartitions(ImmutableArray<PartitionsWish> Wishes, bool ValidateOnly) : ControllerRequest
{
    /// <summary>
    /// An earlier attempt may have been committed, so already having the requested count means success.
    /// </summary>
    public bool MayBeDone { get; init; }

    public override ControllerRequest Again() => this with { MayBeDone = true };
}

internal sealed record AllocateProducerIds(BrokerId Broker, ProcessIncarnation Process) : ControllerRequest
{
    /// <summary>0 for one block.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Count { get; init; }
}

internal sealed record ReassignPartitions(ImmutableArray<ReassignmentWish> Wishes) : ControllerRequest
{
    /// <summary>
    /// An earlier attempt may have been committed, so finding no reassignment to cancel means success.
    /// </summary>
    public bool MayBeDone { get; init; }

    public override ControllerRequest Again() => this with { MayBeDone = true };
}

/// <summary>Reports that partitions which the sender leads have reached their target replicas.</summary>
internal sealed record FinishReassignments(ImmutableArray<FinishedMove> Moves) : ControllerRequest;

internal sealed record RaiseFeatureLevel(int Level, bool ValidateOnly) : ControllerRequest;

internal sealed record StartDrain(BrokerId Broker) : ControllerRequest;

internal sealed record AlterBrokerConfigs(BrokerConfigWish Wish, bool ValidateOnly) : ControllerRequest;

internal sealed record AlterGroupConfigs(GroupConfigSpec Spec, bool ValidateOnly) : ControllerRequest;

internal sealed record AlterTopicConfigs(ImmutableArray<TopicConfigWish> Wishes, bool ValidateOnly)
    : ControllerRequest;

internal sealed record AlterAccess(AccessChanged Change) : ControllerRequest;

/// <summary>A change of a user's <see cref="FormerPasswords"/>.</summary>
internal abstract record PasswordRequest : ControllerRequest;

/// <inheritdoc cref="PasswordPlanner.Rotate"/>
internal sealed record RotatePassword(
    string User, ImmutableArray<ScramCredential> Next, ImmutableArray<ScramCredential> Configured) : PasswordRequest
{
    public Plan Plan(ClusterImage image) => PasswordPlanner.Rotate(image, User, Next, Configured);
}

internal sealed record FinishRotation(string User) : PasswordRequest;

internal sealed record SpendPassword(ScramCredential Configured) : PasswordRequest;

/// <summary>Refuses its atomic change if the team has a running restore that the sender did not count.</summary>
/// <param name="Index">Of the image on which the sender checked the team's bytes.</param>
internal sealed record RequireNoNewRestore(string Team, long Index, ImmutableArray<TopicId> Own) : ControllerRequest;

/// <param name="Encoded">The requested record, as the metadata log stores it.</param>
internal sealed record ChangeTopology(byte[] Encoded) : ControllerRequest
{
    public static ChangeTopology Of(TopologyRecord record) => new(RecordCodec.Encode([record]));

    public TopologyRecord Decode() => (TopologyRecord)RecordCodec.Decode(new(Encoded))[0];
}

/// <param name="Encoded">Policies and removals of policies, as the metadata log stores them.</param>
internal sealed record ChangePolicies(byte[] Encoded) : ControllerRequest
{
    public static ChangePolicies Of(TopologyRecord[] changes) => new(RecordCodec.Encode([.. changes]));

    public TopologyRecord[] Decode() => [.. RecordCodec.Decode(new(Encoded)).Cast<TopologyRecord>()];
}

internal sealed record SetTeam(Team Team) : ControllerRequest;

internal sealed record RemoveTeam(string Prefix) : ControllerRequest;

internal sealed record ChangeProtection(string Name, bool IsPrefix, bool IsProtected) : ControllerRequest;
