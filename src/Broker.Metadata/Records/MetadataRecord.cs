using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using MessagePack;

namespace Broker.Metadata;

/// <summary>
/// A fact about the cluster. Only a committed record changes a <see cref="ClusterImage"/>. Numbers of kinds and keys
/// are for ever: a kind that is added takes the next number and a <see cref="FeatureLevel"/> of its own.
/// </summary>
[Union(0, typeof(ClusterCreated))]
[Union(1, typeof(BrokerRegistered))]
[Union(2, typeof(BrokerFenced))]
[Union(3, typeof(TopicCreated))]
[Union(4, typeof(TopicDeleted))]
[Union(5, typeof(PartitionsAdded))]
[Union(6, typeof(LeadershipReported))]
[Union(7, typeof(ProducerIdsAllocated))]
[Union(8, typeof(BrokerUnfenced))]
[Union(9, typeof(PartitionsReassigned))]
[Union(10, typeof(ReassignmentsFinished))]
[Union(13, typeof(BrokerDraining))]
[Union(17, typeof(FeatureLevelRaised))]
[Union(18, typeof(TopicConfigsChanged))]
[Union(19, typeof(BrokerConfigsChanged))]
[Union(24, typeof(GroupConfigsChanged))]
[Union(25, typeof(BrokerUnregistered))]
[Union(26, typeof(AccessChanged))]
[Union(27, typeof(PartitionsPinned))]
[Union(28, typeof(RemoteStorageClaimed))]
[Union(29, typeof(ReplicationDefaultSet))]
[Union(30, typeof(SingleReplicaCreated))]
[Union(32, typeof(QueueDeletionChanged))]
[Union(33, typeof(TopicRestoreChanged))]
[Union(34, typeof(TeamSet))]
[Union(35, typeof(TeamRemoved))]
[Union(36, typeof(TopicCharged))]
[Union(37, typeof(VirtualHostDeclaration))]
[Union(38, typeof(ExchangeDeclaration))]
[Union(39, typeof(QueueDeclaration))]
[Union(40, typeof(BindingDeclaration))]
[Union(41, typeof(DeclarationRemoved))]
[Union(42, typeof(MessageKeyCreated))]
[Union(43, typeof(ProtectionChanged))]
[Union(44, typeof(PolicyDeclaration))]
[Union(45, typeof(PoliciesApplied))]
[Union(46, typeof(StaticSettingsReported))]
[Union(47, typeof(QueueOverrides))]
[Union(48, typeof(VirtualHostConfigured))]
[Union(49, typeof(TopicCopyChanged))]
[Union(50, typeof(FormerPasswords))]
[Union(51, typeof(OffsetGapsRestored))]
[Union(52, typeof(TopicOriginChanged))]
internal abstract record MetadataRecord
{
    /// <summary>The level from which on it may be proposed. Nothing is proposed below the floor.</summary>
    [IgnoreMember]
    public virtual int RequiredLevel => FeatureLevel.Oldest;
}
