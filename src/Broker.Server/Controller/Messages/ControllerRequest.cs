using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Controller.Messages;

/// <summary>What a broker asks of the metadata leader. Travels as JSON: rare, small, and readable in a
/// capture.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "ask")]
[JsonDerivedType(typeof(RegisterBroker), "register")]
[JsonDerivedType(typeof(BrokerHeartbeat), "heartbeat")]
[JsonDerivedType(typeof(CreateTopics), "create-topics")]
[JsonDerivedType(typeof(DeleteTopics), "delete-topics")]
[JsonDerivedType(typeof(CreatePartitions), "create-partitions")]
[JsonDerivedType(typeof(AllocateProducerIds), "producer-ids")]
[JsonDerivedType(typeof(ReassignPartitions), "reassign")]
[JsonDerivedType(typeof(FinishReassignments), "finish-reassignments")]
[JsonDerivedType(typeof(RaiseFeatureLevel), "raise-feature-level")]
[JsonDerivedType(typeof(MarkDraining), "mark-draining")]
[JsonDerivedType(typeof(AlterTopicConfigs), "alter-topic-configs")]
[JsonDerivedType(typeof(AlterBrokerConfigs), "alter-broker-configs")]
[JsonDerivedType(typeof(AlterGroupConfigs), "alter-group-configs")]
[JsonDerivedType(typeof(AlterAccess), "alter-access")]
[JsonDerivedType(typeof(UnregisterBroker), "unregister")]
[JsonDerivedType(typeof(DescribeBalancer), "describe-balancer")]
internal abstract record ControllerRequest
{
    /// <summary>The same, after a try whose outcome is not known.</summary>
    public virtual ControllerRequest Again() => this;
}

internal sealed record RegisterBroker(BrokerWish Wish) : ControllerRequest;

internal sealed record UnregisterBroker(BrokerId Broker) : ControllerRequest
{
    /// <summary>An earlier attempt may have been committed, so a missing registration means success.</summary>
    public bool MayBeDone { get; init; }

    public override ControllerRequest Again() => this with { MayBeDone = true };
}

/// <summary>I am alive, and this is new of the partitions that I lead.</summary>
internal sealed record BrokerHeartbeat(
    BrokerId Broker, ProcessIncarnation Process, ImmutableArray<LeadershipReport> Reports, bool Leaving)
    : ControllerRequest
{
    /// <summary>How full the broker's disk is; 0 from an older release.</summary>
    public int DiskPercent { get; init; }

    /// <summary>The broker asks to be fenced: its disk is hung, or it has no two-way link.</summary>
    public bool IsImpaired { get; init; }
}

internal sealed record DescribeBalancer(bool IsPreview) : ControllerRequest;

internal sealed record CreateTopics(ImmutableArray<TopicWish> Wishes, bool ValidateOnly) : ControllerRequest;

internal sealed record DeleteTopics(ImmutableArray<TopicId> Topics) : ControllerRequest;

internal sealed record CreatePartitions(ImmutableArray<PartitionsWish> Wishes, bool ValidateOnly) : ControllerRequest
{
    /// <summary>An earlier try may have been committed: a topic that has as many as it wishes has got them.</summary>
    public bool MayBeDone { get; init; }

    public override ControllerRequest Again() => this with { MayBeDone = true };
}

internal sealed record AllocateProducerIds(BrokerId Broker, ProcessIncarnation Process) : ControllerRequest;

internal sealed record ReassignPartitions(ImmutableArray<ReassignmentWish> Wishes) : ControllerRequest
{
    /// <summary>
    /// An earlier try may have been committed: what was to be cancelled and does not move is cancelled.
    /// </summary>
    public bool MayBeDone { get; init; }

    public override ControllerRequest Again() => this with { MayBeDone = true };
}

/// <summary>The groups that I lead are where they were to be.</summary>
internal sealed record FinishReassignments(ImmutableArray<FinishedMove> Moves) : ControllerRequest;

internal sealed record RaiseFeatureLevel(int Level, bool ValidateOnly) : ControllerRequest;

/// <summary>A broker is to leave, or to stay after all: asked below the feature level of the next.</summary>
internal sealed record MarkDraining(BrokerId Broker, bool IsDraining, bool ValidateOnly) : ControllerRequest;

internal sealed record AlterBrokerConfigs(BrokerConfigWish Wish, bool ValidateOnly) : ControllerRequest;

internal sealed record AlterGroupConfigs(GroupConfigSpec Spec, bool ValidateOnly) : ControllerRequest;

internal sealed record AlterTopicConfigs(ImmutableArray<TopicConfigWish> Wishes, bool ValidateOnly)
    : ControllerRequest;

internal sealed record AlterAccess(AccessChanged Change) : ControllerRequest;
