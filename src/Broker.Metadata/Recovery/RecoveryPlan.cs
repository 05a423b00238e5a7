using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// The cluster after the loss of a majority: a pure function of the survivors' inventories, so that all survivors
/// compute the same plan. Each partition shrinks to its survivors and is reassigned back to its former replicas.
/// </summary>
/// <param name="Metadata">The start of the new metadata log.</param>
/// <param name="Partitions">Every partition of the new image.</param>
/// <param name="LostVoters">The former metadata voters that are not among the survivors.</param>
internal sealed record RecoveryPlan(
    StoredMetadata Metadata,
    IReadOnlyDictionary<PartitionId, RecoveredPartition> Partitions,
    ImmutableArray<BrokerId> LostVoters)
{
    /// <summary>The lost majority may have continued without the survivors, and clients remember its epochs.</summary>
    public const int TermGap = 10_000;

    private const long IndexGap = 1_000_000;

    /// <summary>Returns null if no survivor has metadata.</summary>
    public static RecoveryPlan? Make(ClusterId cluster, IEnumerable<SurvivorInventory> inventories)
    {
        SurvivorInventory[] survivors = [.. inventories.OrderBy(survivor => survivor.Broker)];
        MetadataChoice best = MetadataChoice.Of(survivors);
        ClusterImage old = best.Metadata.Image;
        if (old.ClusterId.IsEmpty)
            return null;

        long index = old.Index + IndexGap;
        Dictionary<PartitionId, RecoveredPartition> partitions = [];
        ImmutableSortedDictionary<string, TopicImage>.Builder topics = old.Topics.ToBuilder();
        foreach (TopicImage topic in old.Topics.Values)
        {
            List<PartitionImage> shrunk = [];
            foreach (PartitionImage partition in topic.Partitions)
            {
                var id = new PartitionId(topic.Id, shrunk.Count);
                partitions[id] = Recover(id, partition, survivors);
                shrunk.Add(Shrink(partition, partitions[id], index));
            }

            topics[topic.Name] = topic.With(PartitionTable.Of(shrunk));
        }

        ClusterImage image = SkipLostOffsets(old, partitions, survivors) with
        {
            Index = index,
            ClusterId = cluster,

            // A survivor of release 1.4.0 derives this level too. The metadata leader then raises it to the floor.
            Level = Math.Max(old.Level, FeatureLevel.Reassignments),
            Topics = topics.ToImmutable(),
            Topology = old.Topology.RemoveTransient(_ => true),
            NextProducerId = ProducerIdEra.After(old),
            HasRetiredProducerIds = ProducerIdEra.CanRetire(old),

            // As after a disk replacement, replicas abstain until their group has taken them in. Otherwise lagging
            // replicas could elect a leader under the old configuration.
            Brokers = old.Brokers.ToImmutableSortedDictionary(
                pair => pair.Key, pair => pair.Value with { Fenced = true, IncarnationSince = index }),
        };
        ImmutableArray<BrokerId> former = best.Metadata.Voters;
        ImmutableArray<BrokerId> voters =
            [.. survivors.Select(survivor => survivor.Broker).Intersect(former).DefaultIfEmpty(best.Broker)];
        return new RecoveryPlan(
            new StoredMetadata(image, best.Metadata.LastTerm + TermGap, voters),
            partitions,
            [.. former.Except(voters)]);
    }

    private static RecoveredPartition Recover(PartitionId id, PartitionImage partition, SurvivorInventory[] survivors)
    {
        // The image may be older than the replicas, so a replica counts even on a broker that the image does not list.
        (BrokerId Broker, ReplicaPosition Log)[] replicas = [.. survivors
            .Select(survivor => (survivor.Broker, Log: survivor.Replicas.GetValueOrDefault(id)))
            .Where(replica => replica.Log.LastIndex > LogIndex.Zero || partition.Replicas.Contains(replica.Broker))
            .OrderByDescending(replica => replica.Log.End)
            .DefaultIfEmpty((survivors[id.Index % survivors.Length].Broker, default))];
        int seen = replicas.Max(replica => Math.Max(replica.Log.CurrentTerm.Value, replica.Log.LastTerm.Value));
        int sources = replicas.Count(replica => replica.Log.End == replicas[0].Log.End);

        // The sources must be able to elect a leader alone: as a majority, or as one of two voters.
        int voters = Math.Max(2, (2 * sources) - 1);
        return new RecoveredPartition(
            [.. replicas.Take(sources).Select(replica => replica.Broker)],
            [.. replicas.Take(voters).Select(replica => replica.Broker)],
            new Term(Math.Max(seen, partition.Term.Value) + TermGap),
            IsLost: replicas[0].Log.LastIndex == LogIndex.Zero);
    }

    /// <summary>Adds a gap to each partition that may have lost records, and returns the image with all gaps.</summary>
    private static ClusterImage SkipLostOffsets(
        ClusterImage old, Dictionary<PartitionId, RecoveredPartition> partitions, SurvivorInventory[] survivors)
    {
        // A survivor that began this recovery with release 1.4.0 may have applied that release's plan already.
        ReplicaPosition[] all = [.. survivors.SelectMany(survivor => survivor.Replicas.Values)];
        if (all.Any(log => log.NextOffset is null))
            return OffsetFloor.Record(old, []);

        long floor = OffsetFloor.OfRecovery(old, all.Select(log => log.NextOffset!.Value.Value));
        Dictionary<BrokerId, SurvivorInventory> byId = survivors.ToDictionary(survivor => survivor.Broker);

        // If no broker is lost, the survivors may be copies or snapshots, which later writes have not reached.
        bool mayBeCopies = old.Brokers.Keys.All(byId.ContainsKey);
        List<(PartitionId, long, long)> logs = [];
        foreach ((PartitionId id, RecoveredPartition plan) in partitions.ToArray())
        {
            ReplicaPosition best = byId[plan.Sources[0]].Replicas.GetValueOrDefault(id);
            long end = best.NextOffset?.Value ?? 0;
            if (OffsetFloor.AppliesTo(old, old.FindTopic(id.Topic)!) && (mayBeCopies || !HasMajority(id, best)))
                partitions[id] = plan with { Gap = new OffsetGap(end, floor) };
            logs.Add((id, end, partitions[id].Gap?.End ?? end));
        }

        return OffsetFloor.Record(old, logs);

        // A majority has every committed entry. The log names the voters, because the image may be older.
        bool HasMajority(PartitionId id, ReplicaPosition best)
        {
            PartitionImage partition = old.FindPartition(id)!;
            ImmutableArray<BrokerId> voters = best.Voters.IsDefault ? partition.Original : best.Voters;
            return best.IsIntact && voters.Length < 2 * voters.Count(voter =>
                byId.GetValueOrDefault(voter)?.Replicas.GetValueOrDefault(id) is { IsIntact: true } log
                && (log.IsTakenIn || !old.IsPredecessors(partition, voter)));
        }
    }

    private static PartitionImage Shrink(PartitionImage partition, RecoveredPartition recovered, long index)
    {
        ImmutableArray<BrokerId> voters = recovered.Voters;
        ImmutableArray<BrokerId> target = partition.Target.Any(voters.Contains)
            ? partition.Target
            : partition.Target.SetItem(0, voters[0]);
        return partition with
        {
            Replicas = [.. target.Union(voters)],
            Leader = BrokerId.None,
            InSync = [],
            Reassignment = target.ToHashSet().SetEquals(voters) ? null : new Reassignment(target, voters, index),
            Later = [],
            Removed = [],
        };
    }
}
