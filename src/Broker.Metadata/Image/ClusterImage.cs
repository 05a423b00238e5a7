using System.Collections.Immutable;
using Broker.Metadata.Exchanges;
using Broker.Model;

namespace Broker.Metadata;

// Only these records change an image. Each is valid as follows:
//   ClusterCreated        only on an image without a cluster id
//   ReplicationDefaultSet with a positive factor
//   FeatureLevelRaised    up only
//   BrokerRegistered      always; a new incarnation restarts IncarnationSince
//   BrokerFenced          of the process that is registered
//   BrokerUnfenced        of the process that is registered
//   BrokerUnregistered    always; removes its configs too
//   TopicCreated          name and id both free
//   SingleReplicaCreated  of an existing topic
//   PartitionsAdded       directly after the last partition
//   TopicDeleted          of an existing topic; its id stays in DeletedTopics until many others follow
//   LeadershipReported    a higher term, or the same leader in the same term; other entries are ignored
//   ProducerIdsAllocated  directly after the last block, or later in its ProducerIdEra if the next id is shared
//   PartitionsReassigned  of existing partitions; see ReplicaMoves
//   ReassignmentsFinished of the current target; other entries are ignored
//   PartitionsPinned      of existing partitions
//   BrokerDraining        of a broker that is registered; outlives its processes and incarnations
//   TopicConfigsChanged   of an existing topic
//   BrokerConfigsChanged  of a broker that is registered, or of all; outlives their processes and incarnations
//   StaticSettingsReported of a broker that is registered
//   GroupConfigsChanged   always
//   AccessChanged         always
//   FormerPasswords       always
//   RemoteStorageClaimed  directly after the last claim
//   QueueDeletionChanged  always
//   TopicRestoreChanged   of a topic that is there
//   OffsetGapsRestored    of a topic that is being restored or copied
//   TopicCopyChanged      of an existing topic
//   TopicOriginChanged    of an existing topic
//   TopicCharged          of an existing topic
//   TeamSet, TeamRemoved  always
//   ProtectionChanged     always
//   TopologyRecord        see TopologyPlanner.FindConflict

/// <summary>
/// Everything that the cluster has agreed on, up to one index of the metadata log. Immutable: it may be read and kept
/// by any thread. Two brokers that applied the same records hold the same image.
/// </summary>
internal sealed record ClusterImage
{
    public static readonly ClusterImage Empty = new();

    /// <summary>The broker config that is "true" in maintenance mode.</summary>
    public const string MaintenanceConfig = "broker.maintenance";

    /// <summary>The broker config that lists its cordoned directories (KIP-1066).</summary>
    internal const string CordonConfig = "cordoned.log.dirs";

    /// <summary>An entry among a draining broker's configs that clients can neither describe nor set.</summary>
    internal const string DrainStartedConfig = "broker.drain.started";

    private const int MaxDeletedTopics = 20_000;

    private static readonly ImmutableSortedDictionary<string, string> NothingSet =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>The last entry of the metadata log that is in this image; 0 before the first.</summary>
    public long Index { get; init; }

    /// <summary>Empty until the first metadata leader minted it.</summary>
    public ClusterId ClusterId { get; init; }

    /// <summary>
    /// Names the clusters that have succeeded one another by a recovery, a restore or a change of site. A copy, which
    /// runs beside its source, starts a lineage of its own.
    /// </summary>
    public ClusterId Lineage { get => field.IsEmpty ? ClusterId.Root() : field; init; }

    /// <summary>The first lineage of this data, which its copies keep.</summary>
    public ClusterId Origin { get => field.IsEmpty ? ClusterId.Root() : field; init; }

    /// <summary>0, or the number of the restore that created this cluster. It increases within a lineage.</summary>
    public int Generation { get; init; }

    public int Level { get; init; }

    /// <summary>The cluster was created at a level that has the balancer, and not upgraded to it.</summary>
    public bool BalancesByDefault { get; init; }

    /// <summary>A default of release 1.4.0, which compares <see cref="ImageHash"/>. This release ignores it.</summary>
    public bool KeepsBackupHistory { get; init; }

    /// <summary>A default of release 1.4.0, like <see cref="KeepsBackupHistory"/>.</summary>
    public bool AdaptsCatchUp { get; init; }

    /// <summary>Selects later defaults. 0 below <see cref="FeatureLevel.CreationLevels"/>.</summary>
    internal int CreatedAtLevel { get; init; }

    /// <summary>A default of release 1.4.0. Above 1, <see cref="SingleReplicaByDefault"/> lacks no topic.</summary>
    internal int BuiltInReplicationFactor { get; init; } = 1;

    /// <summary>
    /// Whether each topic with one or two replicas got them by default. Topics from before
    /// <see cref="FeatureLevel.DefaultReplication"/> are missing.
    /// </summary>
    public ImmutableDictionary<TopicId, bool> SingleReplicaByDefault { get; init; } =
        ImmutableDictionary<TopicId, bool>.Empty;

    public ImmutableSortedDictionary<BrokerId, BrokerRegistration> Brokers
    {
        get;
        init => (field, StaticSettings) = (value, StaticSettings.RemoveRange(StaticSettings.Keys.Except(value.Keys)));
    } = ImmutableSortedDictionary<BrokerId, BrokerRegistration>.Empty;

    /// <summary>
    /// See <see cref="StaticSettingsReported"/>. A broker's entry is removed with its registration, also by a restore.
    /// </summary>
    internal ImmutableSortedDictionary<BrokerId, ImmutableSortedDictionary<string, string>> StaticSettings
    {
        get;
        init;
    } = ImmutableSortedDictionary<BrokerId, ImmutableSortedDictionary<string, string>>.Empty;

    /// <summary>
    /// What the restore that created this cluster could not keep; null for nothing. Only the next restore decodes it.
    /// </summary>
    internal byte[]? FormerLayout { get; init; }

    /// <summary>A partition is reopened if its gaps change, so those of a running partition never do.</summary>
    internal ImmutableDictionary<PartitionId, OffsetGaps> OffsetGaps { get; init; } =
        ImmutableDictionary<PartitionId, OffsetGaps>.Empty;

    /// <summary>By name, in ordinal order.</summary>
    public ImmutableSortedDictionary<string, TopicImage> Topics { get; init; } =
        ImmutableSortedDictionary.Create<string, TopicImage>(StringComparer.Ordinal);

    /// <summary>Where a topic's data may be deleted, and the index that said so.</summary>
    public ImmutableDictionary<TopicId, long> DeletedTopics { get; init; } =
        ImmutableDictionary<TopicId, long>.Empty;

    public long NextProducerId { get; init; }

    /// <summary>
    /// The ids of every other <see cref="ProducerIdEra"/> are retired. Only a recovery or restore at
    /// <see cref="FeatureLevel.ProducerIdEras"/> sets it, so that raising the level aborts no transaction.
    /// </summary>
    internal bool HasRetiredProducerIds { get; init; }

    /// <summary>
    /// What is set on brokers while they run, by broker; for all together under <see cref="BrokerId.None"/>. The same
    /// object for as long as nothing of it changes.
    /// </summary>
    public ImmutableSortedDictionary<BrokerId, ImmutableSortedDictionary<string, string>> BrokerConfigs { get; init; } =
        ImmutableSortedDictionary<BrokerId, ImmutableSortedDictionary<string, string>>.Empty;

    /// <summary>The configs that are set on groups, by group id in ordinal order.</summary>
    public ImmutableSortedDictionary<string, ImmutableSortedDictionary<string, string>> GroupConfigs { get; init; } =
        ImmutableSortedDictionary.Create<string, ImmutableSortedDictionary<string, string>>(StringComparer.Ordinal);

    public AccessRules Access { get; init; } = AccessRules.Empty;

    /// <summary>Null if the cluster has never used remote storage.</summary>
    public RemoteStorageClaimed? RemoteStorageClaim { get; init; }

    /// <summary>The queue deletions in progress, by the queue's name.</summary>
    public ImmutableSortedDictionary<string, QueueDeletion> QueueDeletions { get; init; } =
        ImmutableSortedDictionary.Create<string, QueueDeletion>(StringComparer.Ordinal);

    /// <summary>The topics that are being restored from a backup. For look-ups only: its order is a hash's.</summary>
    public ImmutableDictionary<TopicId, TopicRestore> TopicRestores { get; init; } =
        ImmutableDictionary<TopicId, TopicRestore>.Empty;

    /// <summary>The topics that are or were copied from another cluster. For look-ups only.</summary>
    internal ImmutableDictionary<TopicId, TopicCopyState> TopicCopies { get; init; } =
        ImmutableDictionary<TopicId, TopicCopyState>.Empty;

    /// <summary>Likewise, but also of the topics whose copy was cancelled.</summary>
    internal ImmutableDictionary<TopicId, TopicOrigin> TopicOrigins { get; init; } =
        ImmutableDictionary<TopicId, TopicOrigin>.Empty;

    /// <summary>By prefix, in ordinal order. The same object until a team changes.</summary>
    public ImmutableSortedDictionary<string, Team> Teams { get; internal init; } =
        ImmutableSortedDictionary.Create<string, Team>(StringComparer.Ordinal);

    /// <summary>The user who created each topic or last added partitions, if known. For look-ups only.</summary>
    public ImmutableDictionary<TopicId, string> ChargedPrincipals { get; internal init; } =
        ImmutableDictionary<TopicId, string>.Empty;

    public ExchangeTopology Topology { get; internal init; } = ExchangeTopology.Empty;

    internal ProtectedNames Protections { get; init; } = ProtectedNames.None;

    /// <summary>Of all brokers, whether they live or not. Made anew at each call.</summary>
    public RackMap Racks => new(Brokers.Values.Select(broker => (broker.Id, broker.Rack)));

    /// <summary>Cheap if this image comes from a log entry or a snapshot.</summary>
    public ImageTotals Totals =>
        Counted.Topics == (object)Topics && Counted.Groups == (object)GroupConfigs ? Counted.Sum : ImageTotals.Of(this);

    // A copy that replaces either collection invalidates the totals.
    private (ImageTotals Sum, object Topics, object Groups) Counted { get; init; }

    // For look-ups only: its order is a hash's.
    private ImmutableDictionary<TopicId, string> NamesById { get; init; } = ImmutableDictionary<TopicId, string>.Empty;

    public TopicImage? FindTopic(string name) => Topics.GetValueOrDefault(name);

    public TopicImage? FindTopic(TopicId id) =>
        NamesById.TryGetValue(id, out string? name) ? Topics[name] : null;

    /// <summary>Null unless the topic is a copy that has not been cut over.</summary>
    internal TopicCopyState? RunningCopyOf(TopicId id) =>
        TopicCopies.TryGetValue(id, out TopicCopyState? copy) && copy.CutoverEnd is null ? copy : null;

    public PartitionImage? FindPartition(PartitionId id) =>
        FindTopic(id.Topic) is { } topic && (uint)id.Index < (uint)topic.Partitions.Count
            ? topic.Partitions[id.Index]
            : null;

    /// <summary>The teams that contain a topic, which need not exist. The shortest prefix is first.</summary>
    public IEnumerable<Team> TeamsOf(string topic)
    {
        if (Teams.IsEmpty)
            return [];

        // The prefixes of a name are looked up only if they are fewer than the teams.
        IEnumerable<Team> candidates = Teams.Count <= topic.Length
            ? Teams.Values
            : Enumerable.Range(0, topic.Length + 1).Select(end => Teams.GetValueOrDefault(topic[..end])).OfType<Team>();
        return candidates.Where(team => team.Contains(topic));
    }

    /// <summary>The names in ordinal order. It costs the same however many other topics exist.</summary>
    public IEnumerable<string> TopicsStartingWith(string prefix) => Totals.TopicsStartingWith(prefix);

    /// <summary>The names of the topics of a team, which need not exist.</summary>
    public IEnumerable<string> TopicsOf(Team team) => TopicsStartingWith(team.Prefix).Where(team.Contains);

    public bool IsAlive(BrokerId broker) =>
        Brokers.TryGetValue(broker, out BrokerRegistration? found) && found.IsAlive;

    /// <summary>The leader if it lives, else none: what a client may be told.</summary>
    public BrokerId LiveLeader(PartitionImage partition) =>
        IsAlive(partition.Leader) ? partition.Leader : BrokerId.None;

    public bool IsDraining(BrokerId broker) =>
        Brokers.TryGetValue(broker, out BrokerRegistration? found) && found.IsDraining;

    /// <summary>Whether the metadata leader empties a draining broker even if the balancer is off.</summary>
    public bool IsDrainStarted(BrokerId broker) =>
        IsDraining(broker) && ConfigsOf(broker).ContainsKey(DrainStartedConfig);

    /// <summary>Whether a broker is to lead nothing, and to keep its replicas and its vote while it is down.</summary>
    public bool IsInMaintenance(BrokerId broker) =>
        bool.TryParse(ConfigsOf(broker).GetValueOrDefault(MaintenanceConfig), out bool isOn) && isOn;

    /// <summary>A broker has one directory, so any entry in the list cordons the whole broker.</summary>
    internal bool IsCordoned(BrokerId broker) => ConfigsOf(broker).GetValueOrDefault(CordonConfig) is { Length: > 0 };

    /// <summary>Whether the cluster may choose this broker for a new replica.</summary>
    internal bool TakesReplicas(BrokerId broker) => !IsDraining(broker) && !IsCordoned(broker);

    /// <summary>What is set on that broker itself; for <see cref="BrokerId.None"/>, on all together.</summary>
    public ImmutableSortedDictionary<string, string> ConfigsOf(BrokerId broker) =>
        BrokerConfigs.GetValueOrDefault(broker, NothingSet);

    public ImmutableSortedDictionary<string, string> ConfigsOfGroup(string group) =>
        GroupConfigs.GetValueOrDefault(group, NothingSet);

    /// <summary>The preferred leader of a partition whose topic names no leader racks of its own.</summary>
    public BrokerId PreferredLeader(PartitionImage partition) => PreferredLeader(partition, LeaderRacks.Of(this, null));

    /// <summary>
    /// The first replica in the most preferred rack, among those that are neither draining nor in maintenance.
    /// </summary>
    public BrokerId PreferredLeader(PartitionImage partition, LeaderRacks racks)
    {
        BrokerId? best = null;
        foreach (BrokerId replica in partition.Replicas)
        {
            if ((best is null || racks.RankOf(replica) < racks.RankOf(best.Value)) && MayLead(replica))
            {
                best = replica;
            }
        }

        return best ?? partition.Replicas[0];
    }

    public bool MayLead(BrokerId broker) => !IsDraining(broker) && !IsInMaintenance(broker);

    /// <summary>
    /// True where a replica was placed before this life of its broker's data directory began: its data and votes are
    /// gone, so it must neither vote nor acknowledge until the group has taken it in again.
    /// </summary>
    public bool IsPredecessors(PartitionImage partition, BrokerId broker) =>
        Brokers.TryGetValue(broker, out BrokerRegistration? found)
        && found.IncarnationSince > partition.PlacedAt(broker);

    public OffsetGaps GapsOf(PartitionId id) => OffsetGaps.GetValueOrDefault(id, Model.OffsetGaps.None);

    public OffsetGaps GapsOf(TopicPartition partition) =>
        !OffsetGaps.IsEmpty && FindTopic(partition.Topic) is { } topic
            ? GapsOf(new PartitionId(topic.Id, partition.Partition))
            : Model.OffsetGaps.None;

    /// <summary>The image after one entry of the log; all of its records or, if one contradicts, none.</summary>
    /// <exception cref="MetadataRecordException">A record contradicts the image.</exception>
    public ClusterImage Apply(IReadOnlyList<MetadataRecord> records, long index)
    {
        if (index <= Index)
        {
            throw new MetadataRecordException($"Entry {index} is out of order: entry {Index} was already applied.");
        }

        ClusterImage image = this;
        ImageTotals totals = Totals;
        foreach (MetadataRecord record in records)
        {
            ClusterImage next = image.Apply(record, index);
            if (next.Brokers != image.Brokers)
                next = next.WithoutLostQueues();
            (totals, image) = (totals.Apply(record, image, next), next);
        }

        return image with { Index = index, Counted = (totals, image.Topics, image.GroupConfigs) };
    }

    /// <summary>Counts the <see cref="Totals"/> once, instead of at each use.</summary>
    internal ClusterImage WithTotals() => this with { Counted = (Totals, Topics, GroupConfigs) };

    /// <summary>Makes the image that a snapshot described.</summary>
    internal ClusterImage WithTopics(IEnumerable<TopicImage> topics)
    {
        ImmutableSortedDictionary<string, TopicImage>.Builder byName = Topics.ToBuilder();
        ImmutableDictionary<TopicId, string>.Builder byId = NamesById.ToBuilder();
        foreach (TopicImage topic in topics)
        {
            byName.Add(topic.Name, topic);
            byId.Add(topic.Id, topic.Name);
        }

        return this with { Topics = byName.ToImmutable(), NamesById = byId.ToImmutable() };
    }

    private ClusterImage Apply(MetadataRecord record, long index)
    {
        if (record is ClusterCreated created)
        {
            return Create(created);
        }

        Require(!ClusterId.IsEmpty, record, "the cluster has not been bootstrapped");
        Require(record.RequiredLevel <= Level, record, $"it needs feature level {record.RequiredLevel}, not {Level}");
        return record switch
        {
            BrokerRegistered registered => Register(registered, index),
            BrokerFenced fenced => Fence(fenced, fenced.Broker, fenced.Process, true),
            BrokerUnfenced unfenced => Fence(unfenced, unfenced.Broker, unfenced.Process, false),
            BrokerUnregistered { Broker: var id } =>
                this with { Brokers = Brokers.Remove(id), BrokerConfigs = BrokerConfigs.Remove(id) },
            TopicCreated topic => CreateTopic(topic, index),
            ReplicationDefaultSet set => SetDefault(set),
            SingleReplicaCreated single => RecordOrigin(single),
            PartitionsAdded added => AddPartitions(added, index),
            TopicDeleted deleted => DeleteTopic(deleted, index),
            LeadershipReported reported => Report(reported),
            ProducerIdsAllocated allocated => Allocate(allocated),
            PartitionsReassigned reassigned => Reassign(reassigned, index),
            ReassignmentsFinished finished => Finish(finished),
            PartitionsPinned pinned => Pin(pinned),
            FeatureLevelRaised raised => Raise(raised),
            BrokerDraining draining => Drain(draining),
            TopicConfigsChanged changed => Configure(changed),
            AccessChanged changed => this with { Access = Access.Apply(changed) },
            FormerPasswords former => this with { Access = Access.Apply(former) },
            GroupConfigsChanged changed => Configure(changed),
            BrokerConfigsChanged changed => Configure(changed),
            StaticSettingsReported reported => Configure(reported),
            TopicRestoreChanged changed => Restore(changed),
            OffsetGapsRestored restored => RestoreGaps(restored),
            TopicCopyChanged changed => ChangeCopy(changed),
            TopicOriginChanged changed => ChangeOrigin(changed),
            RemoteStorageClaimed claimed => Claim(claimed),
            TopicCharged charged => Charge(charged),
            TopologyRecord change => Declare(change),
            TeamSet { Team: var team } => this with { Teams = Teams.SetItem(team.Prefix, team) },
            TeamRemoved removed => this with { Teams = Teams.Remove(removed.Prefix) },
            ProtectionChanged changed => this with { Protections = Protections.Apply(changed) },
            QueueDeletionChanged { Deletion: { } begun } changed =>
                this with { QueueDeletions = QueueDeletions.SetItem(changed.Queue, begun with { Index = index }) },
            QueueDeletionChanged ended => this with { QueueDeletions = QueueDeletions.Remove(ended.Queue) },
            _ => throw new MetadataRecordException($"Unsupported metadata record type {record.GetType().Name}."),
        };
    }

    private ClusterImage Create(ClusterCreated record)
    {
        Require(ClusterId.IsEmpty, record, $"cluster {ClusterId} exists");
        Require(!record.Cluster.IsEmpty, record, "its id is empty");
        return this with
        {
            ClusterId = record.Cluster,
            Level = Known(record.Level),
            BalancesByDefault = record.Level >= FeatureLevel.Balancer,
            KeepsBackupHistory = record.Level >= FeatureLevel.VerifiedBackups,
            AdaptsCatchUp = record.Level >= FeatureLevel.AdaptiveCatchUp,
            CreatedAtLevel = record.Level >= FeatureLevel.CreationLevels ? record.Level : 0,
        };
    }

    private ClusterImage Raise(FeatureLevelRaised record)
    {
        Require(record.Level > Level, record, $"the cluster is at feature level {Level}");
        return this with { Level = Known(record.Level) };
    }

    private static int Known(int level) => level is >= FeatureLevel.Oldest and <= FeatureLevel.Newest
        ? level
        : throw new NewerVersionException(
            $"The cluster is at feature level {level}; this version supports only levels {FeatureLevel.Oldest} to "
            + $"{FeatureLevel.Newest}: upgrade this broker.");

    private ClusterImage Register(BrokerRegistered record, long index)
    {
        bool sameLife = Brokers.TryGetValue(record.Broker, out BrokerRegistration? old)
            && old.Incarnation == record.Incarnation;
        long since = sameLife ? old!.IncarnationSince : index;
        var registration = new BrokerRegistration(record, since, false) { IsDraining = old?.IsDraining ?? false };
        return this with { Brokers = Brokers.SetItem(record.Broker, registration) };
    }

    private ClusterImage Fence(MetadataRecord record, BrokerId broker, ProcessIncarnation process, bool fenced)
    {
        BrokerRegistration? found = Brokers.GetValueOrDefault(broker);
        Require(found?.Process == process, record, $"broker {broker} is not registered by that process");
        return this with { Brokers = Brokers.SetItem(broker, found! with { Fenced = fenced }) };
    }

    private ClusterImage Drain(BrokerDraining record)
    {
        BrokerRegistration? found = Brokers.GetValueOrDefault(record.Broker);
        Require(found is not null, record, $"broker {record.Broker} is not registered");
        return this with { Brokers = Brokers.SetItem(record.Broker, found! with { IsDraining = record.IsDraining }) };
    }

    private ClusterImage CreateTopic(TopicCreated record, long index)
    {
        Require(!Topics.ContainsKey(record.Name), record, $"topic '{record.Name}' exists");
        Require(
            !NamesById.ContainsKey(record.Topic) && !DeletedTopics.ContainsKey(record.Topic),
            record,
            $"topic id {record.Topic} was already used");
        RequireReplicas(record, record.Partitions);
        var topic = new TopicImage(
            record.Topic, record.Name, PartitionTable.Of(Place(record.Partitions, index)), record.Configs);
        return WithTopics([topic]);
    }

    private ClusterImage SetDefault(ReplicationDefaultSet record)
    {
        Require(record.Factor > 0, record, $"its factor is {record.Factor}");
        return this with { BuiltInReplicationFactor = record.Factor };
    }

    private ClusterImage RecordOrigin(SingleReplicaCreated record)
    {
        Require(NamesById.ContainsKey(record.Topic), record, $"topic id {record.Topic} is unknown");
        return this with { SingleReplicaByDefault = SingleReplicaByDefault.SetItem(record.Topic, record.IsDefault) };
    }

    private ClusterImage Declare(TopologyRecord record)
    {
        Refusal? conflict = TopologyPlanner.FindConflict(this, record);
        Require(conflict is null, record, conflict?.Message ?? "");
        return this with { Topology = Topology.Apply(record) };
    }

    /// <summary>A transient queue ends when its broker is fenced or restarts.</summary>
    private ClusterImage WithoutLostQueues() => this with
    {
        Topology = Topology.RemoveTransient(
            each => !IsAlive(each.Owner) || Brokers[each.Owner].Process != each.Process),
    };

    private ClusterImage Charge(TopicCharged record)
    {
        Require(NamesById.ContainsKey(record.Topic), record, $"topic id {record.Topic} is unknown");
        return this with { ChargedPrincipals = ChargedPrincipals.SetItem(record.Topic, record.Principal) };
    }

    private ClusterImage AddPartitions(PartitionsAdded record, long index)
    {
        TopicImage? topic = FindTopic(record.Topic);
        Require(topic is not null, record, $"topic id {record.Topic} is unknown");
        Require(
            topic!.Partitions.Count == record.First, record, $"topic '{topic.Name}' has a different partition count");
        RequireReplicas(record, record.Partitions);
        return WithTopic(topic.With(topic.Partitions.Append(Place(record.Partitions, index))));
    }

    private ClusterImage DeleteTopic(TopicDeleted record, long index)
    {
        TopicImage? topic = FindTopic(record.Topic);
        Require(topic is not null, record, $"topic id {record.Topic} is unknown");
        return this with
        {
            Topics = Topics.Remove(topic!.Name),
            NamesById = NamesById.Remove(record.Topic),
            SingleReplicaByDefault = SingleReplicaByDefault.Remove(record.Topic),
            TopicRestores = TopicRestores.Remove(record.Topic),
            TopicCopies = TopicCopies.Remove(record.Topic),
            TopicOrigins = TopicOrigins.Remove(record.Topic),
            OffsetGaps = GapsWithout(topic),
            ChargedPrincipals = ChargedPrincipals.Remove(record.Topic),
            Topology = Topology.RemoveTarget(record.Topic),
            DeletedTopics = RecentlyDeleted().Add(record.Topic, index),
        };
    }

    // A broker that has missed a dropped deletion sets the topic's replicas aside instead of deleting them.
    private ImmutableDictionary<TopicId, long> RecentlyDeleted() =>
        Level < FeatureLevel.StateBudgets || DeletedTopics.Count < MaxDeletedTopics
            ? DeletedTopics
            : DeletedTopics.OrderByDescending(each => each.Value).ThenBy(each => each.Key.Value)
                .Take(MaxDeletedTopics / 2).ToImmutableDictionary();

    private ClusterImage Configure(TopicConfigsChanged record)
    {
        TopicImage? topic = FindTopic(record.Topic);
        Require(topic is not null, record, $"topic id {record.Topic} is unknown");
        TopicImage changed = topic!.With(record.Configs);
        return topic.Settings.IsQueue && !changed.Settings.IsQueue
            ? WithTopic(changed) with { Topology = Topology.RemoveTarget(topic.Id, keepsTopic: true) }
            : WithTopic(changed);
    }

    private ClusterImage Configure(BrokerConfigsChanged record)
    {
        bool isKnown = record.Broker == BrokerId.None || Brokers.ContainsKey(record.Broker);
        Require(isKnown, record, $"broker {record.Broker} is not registered");
        return this with
        {
            BrokerConfigs = record.Configs.IsEmpty
                ? BrokerConfigs.Remove(record.Broker)
                : BrokerConfigs.SetItem(record.Broker, record.Configs),
        };
    }

    private ClusterImage Configure(StaticSettingsReported record)
    {
        Require(Brokers.ContainsKey(record.Broker), record, $"broker {record.Broker} is not registered");
        return this with { StaticSettings = StaticSettings.SetItem(record.Broker, record.Settings) };
    }

    private ClusterImage Configure(GroupConfigsChanged record) => this with
    {
        GroupConfigs = record.Configs.IsEmpty
            ? GroupConfigs.Remove(record.Group)
            : GroupConfigs.SetItem(record.Group, record.Configs),
    };

    private ClusterImage Report(LeadershipReported record)
    {
        ClusterImage image = this;
        foreach (IGrouping<TopicId, LeadershipReport> group in record.Reports.GroupBy(report => report.Topic))
        {
            if (FindTopic(group.Key) is { } topic)
            {
                image = image.WithTopic(topic.With(LeadershipPlanner.Apply(topic.Partitions, group)));
            }
        }

        return image;
    }

    private ClusterImage Allocate(ProducerIdsAllocated record)
    {
        bool next = ProducerIdEra.MayStartBlock(this, record.First) && record.Count > 0;
        Require(next, record, $"the next producer id is {NextProducerId}");
        return this with { NextProducerId = checked(record.First + record.Count) };
    }

    private ClusterImage Restore(TopicRestoreChanged record)
    {
        Require(NamesById.ContainsKey(record.Topic), record, $"topic id {record.Topic} is unknown");
        return this with
        {
            TopicRestores = record.Restore is { } begun
                ? TopicRestores.SetItem(record.Topic, begun)
                : TopicRestores.Remove(record.Topic),
        };
    }

    private ClusterImage RestoreGaps(OffsetGapsRestored record)
    {
        bool isFilled = TopicRestores.ContainsKey(record.Topic) || RunningCopyOf(record.Topic) is not null;
        Require(isFilled, record, $"topic id {record.Topic} is not being restored or copied");
        return this with
        {
            OffsetGaps = GapsWithout(FindTopic(record.Topic)!).SetItems(record.Gaps
                .GroupBy(gap => new PartitionId(record.Topic, gap.Partition), gap => new OffsetGap(gap.First, gap.End))
                .Select(gaps => KeyValuePair.Create(gaps.Key, new OffsetGaps([.. gaps])))),
        };
    }

    private ImmutableDictionary<PartitionId, OffsetGaps> GapsWithout(TopicImage topic) =>
        OffsetGaps.IsEmpty ? OffsetGaps : OffsetGaps.RemoveRange(
            Enumerable.Range(0, topic.Partitions.Count).Select(each => new PartitionId(topic.Id, each)));

    private ClusterImage ChangeOrigin(TopicOriginChanged record)
    {
        Require(NamesById.ContainsKey(record.Topic), record, $"topic id {record.Topic} is unknown");
        return this with { TopicOrigins = TopicOrigins.SetItem(record.Topic, record.Origin) };
    }

    private ClusterImage ChangeCopy(TopicCopyChanged record)
    {
        Require(NamesById.ContainsKey(record.Topic), record, $"topic id {record.Topic} is unknown");
        return this with
        {
            TopicCopies =
                record.Copy is { } copy ? TopicCopies.SetItem(record.Topic, copy) : TopicCopies.Remove(record.Topic),
        };
    }

    private ClusterImage Claim(RemoteStorageClaimed record)
    {
        Require(record.Sequence == (RemoteStorageClaim?.Sequence ?? 0) + 1, record, "another claim came first");
        return this with { RemoteStorageClaim = record };
    }

    private ClusterImage Reassign(PartitionsReassigned record, long index)
    {
        ClusterImage image = this;
        foreach (PartitionTarget target in record.Partitions)
        {
            PartitionImage? partition = image.FindPartition(new PartitionId(target.Topic, target.Partition));
            Require(partition is not null, record, $"{target.Topic}/{target.Partition} is unknown");
            bool isSet = !target.Replicas.IsDefaultOrEmpty
                && target.Replicas.Distinct().Count() == target.Replicas.Length;
            Require(isSet, record, $"{target.Topic}/{target.Partition} has an empty or duplicate replica assignment");
            image = image.With(target.Topic, target.Partition, ReplicaMoves.Begin(partition!, target.Replicas, index));
        }

        return image;
    }

    private ClusterImage Finish(ReassignmentsFinished record)
    {
        ClusterImage image = this;
        foreach (FinishedMove move in record.Partitions)
        {
            if (image.FindPartition(new PartitionId(move.Topic, move.Partition)) is { } partition)
            {
                image = image.With(move.Topic, move.Partition, ReplicaMoves.Finish(partition, move.At));
            }
        }

        return image;
    }

    private ClusterImage Pin(PartitionsPinned record)
    {
        TopicImage? topic = FindTopic(record.Topic);
        Require(topic is not null, record, $"topic id {record.Topic} is unknown");
        PartitionTable partitions = topic!.Partitions;
        Require(record.Partitions.All(i => (uint)i < (uint)partitions.Count), record, "a partition is unknown");
        return WithTopic(topic.With(partitions.With([.. record.Partitions.Select(
            i => KeyValuePair.Create(i, partitions[i] with { IsPinned = record.IsPinned }))])));
    }

    private ClusterImage With(TopicId id, int partition, PartitionImage changed)
    {
        TopicImage topic = FindTopic(id)!;
        return WithTopic(topic.With(topic.Partitions.With([new(partition, changed)])));
    }

    private ClusterImage WithTopic(TopicImage topic) => this with { Topics = Topics.SetItem(topic.Name, topic) };

    private static IEnumerable<PartitionImage> Place(
        ImmutableArray<ImmutableArray<BrokerId>> partitions, long index) =>
        partitions.Select(replicas => new PartitionImage(replicas, BrokerId.None, Term.Zero, [], index));

    private static void RequireReplicas(MetadataRecord record, ImmutableArray<ImmutableArray<BrokerId>> partitions) =>
        Require(
            !partitions.IsDefaultOrEmpty && partitions.All(replicas => !replicas.IsDefaultOrEmpty),
            record,
            "a partition has no replicas");

    private static void Require(bool holds, MetadataRecord record, string otherwise)
    {
        if (!holds)
        {
            throw new MetadataRecordException($"{record.GetType().Name} can't be applied: {otherwise}.");
        }
    }
}
