using System.Collections.Immutable;
using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>A snapshot's layout, for <see cref="ImageCodec"/>: public because its codec is made at run time.</summary>
[MessagePackObject]
internal sealed record ImageSnapshot(
    [property: Key(0)] int Format,
    [property: Key(1)] long Index,
    [property: Key(2)] ClusterId Cluster,
    [property: Key(3)] int Level,
    [property: Key(4)] ImmutableArray<BrokerRegistration> Brokers,
    [property: Key(5)] ImmutableArray<TopicSnapshot> Topics,
    [property: Key(6)] ImmutableArray<DeletedTopicSnapshot> Deleted,
    [property: Key(7)] long NextProducerId,
    [property: Key(8)] ImmutableSortedDictionary<BrokerId, ImmutableSortedDictionary<string, string>>? BrokerConfigs,
    [property: Key(9)] ImmutableSortedDictionary<string, ImmutableSortedDictionary<string, string>>? GroupConfigs,
    [property: Key(10)] AccessChanged? Access)
{
    [Key(11)]
    public bool BalancesByDefault { get; init; }

    [Key(12)]
    public RemoteStorageClaimed? RemoteStorageClaim { get; init; }

    [Key(13)]
    public int BuiltInReplicationFactor { get; init; }

    [Key(14)]
    public ImmutableArray<SingleReplicaCreated> SingleReplicaTopics
    {
        get;
        init => field = value.IsDefault ? [] : value;
    } = [];

    [Key(15)]
    public ImmutableSortedDictionary<string, QueueDeletion>? QueueDeletions { get; init; }

    [Key(16)]
    public bool KeepsBackupHistory { get; init; }

    [Key(17)]
    public ImmutableArray<TopicRestoreChanged> TopicRestores
    {
        get;
        init => field = value.IsDefault ? [] : value;
    } = [];

    [Key(18)]
    public bool AdaptsCatchUp { get; init; }

    [Key(19)]
    public ImmutableArray<Team> Teams { get; init => field = value.IsDefault ? [] : value; } = [];

    [Key(20)]
    public ImmutableArray<TopicCharged> ChargedTopics { get; init => field = value.IsDefault ? [] : value; } = [];

    [Key(21)]
    public ImmutableArray<MetadataRecord> Topology { get; init => field = value.IsDefault ? [] : value; } = [];

    [Key(22)]
    public ImmutableArray<ProtectionChanged> Protections { get; init => field = value.IsDefault ? [] : value; } = [];

    [Key(23)]
    public int Generation { get; init; }

    /// <summary>Empty unless the cluster was restored, like <see cref="Origin"/>.</summary>
    [Key(24)]
    public ClusterId Lineage { get; init; }

    [Key(25)]
    public ClusterId Origin { get; init; }

    [Key(26)]
    public int CreatedAtLevel { get; init; }

    [Key(27)]
    public ImmutableSortedDictionary<BrokerId, ImmutableSortedDictionary<string, string>>? StaticSettings { get; init; }

    [Key(28)]
    public byte[]? FormerLayout { get; init; }

    [Key(29)]
    public ImmutableArray<MetadataRecord> TopicCopies { get; init => field = value.IsDefault ? [] : value; } = [];

    [Key(30)]
    public ImmutableArray<MetadataRecord> Passwords { get; init => field = value.IsDefault ? [] : value; } = [];

    [Key(31)]
    public ImmutableArray<OffsetGapSnapshot> OffsetGaps { get; init => field = value.IsDefault ? [] : value; } = [];

    [Key(32)]
    public bool HasRetiredProducerIds { get; init; }

    [Key(33)]
    public ImmutableArray<MetadataRecord> TopicOrigins { get; init => field = value.IsDefault ? [] : value; } = [];
}
