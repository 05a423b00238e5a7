using System.Collections.Immutable;
using System.Globalization;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Tiering.Restoring;

/// <summary>
/// Chooses the replicas of a restored cluster, topic by topic in the order of their names. It spreads them over the
/// racks, and undoes what an earlier restore on fewer brokers had to lower. Deterministic, and not thread-safe.
/// </summary>
/// <param name="former">The pins and replication factors to return to.</param>
internal sealed class RestoredPlacement(RestoreRecord record, ClusterImage old, FormerLayout former)
{
    private const string MinInSyncKey = TopicConfigTable.MinInSyncReplicas;

    private readonly ImmutableArray<BrokerId> _brokers = record.Brokers;
    private readonly bool _hasSameBrokers = old.Brokers.Keys.SequenceEqual(record.Brokers);
    private readonly Dictionary<TopicId, LoweredTopic> _earlier = former.Lowered.ToDictionary(each => each.Topic);
    private readonly Dictionary<BrokerId, string> _racks = RacksOf(record);
    private readonly List<LoweredTopic> _lowered = [];
    private int _placed;

    /// <summary>Of the topics that were placed so far.</summary>
    public IReadOnlyList<LoweredTopic> Lowered => _lowered;

    /// <summary>The replicas of each partition, and the topic's <c>min.insync.replicas</c> or null.</summary>
    public ((ImmutableArray<BrokerId> Replicas, bool IsPinned)[] Partitions, string? MinInSync) Place(TopicImage topic)
    {
        Durability current = new(
            topic.Partitions.Min(each => each.Target.Length), topic.Configs.GetValueOrDefault(MinInSyncKey));

        // A value that an operator has changed since is kept.
        Durability wanted = _earlier.GetValueOrDefault(topic.Id) is { } earlier
            && earlier.After.Replicas == current.Replicas
            ? earlier.After == current ? earlier.Before : current with { Replicas = earlier.Before.Replicas }
            : current;
        if (record.IsPromotion)
            _placed = (int)(Crc32C.Compute(topic.Id.Value.ToByteArray()) % _brokers.Length);
        (ImmutableArray<BrokerId> Replicas, bool IsPinned)[] partitions =
            [.. topic.Partitions.Select((each, index) => Place(new(topic.Id, index), each, wanted.Replicas))];

        Durability placed = wanted with { Replicas = partitions.Min(each => each.Replicas.Length) };
        if (placed.Replicas < wanted.Replicas)
        {
            if (RequiredInSync(wanted.MinInSync) > placed.Replicas)
                placed = placed with { MinInSync = $"{placed.Replicas}" };
            _lowered.Add(new(topic.Id, wanted, placed));
        }

        return (partitions, placed.MinInSync);
    }

    /// <summary>Empty unless every broker has a rack.</summary>
    private static Dictionary<BrokerId, string> RacksOf(RestoreRecord record)
    {
        var racks = record.Hosts.Where(each => each.Rack.Length > 0 && record.Brokers.Contains(each.Broker))
            .ToDictionary(each => each.Broker, each => each.Rack);
        return racks.Count == record.Brokers.Length ? racks : [];
    }

    private (ImmutableArray<BrokerId> Replicas, bool IsPinned) Place(PartitionId id, PartitionImage was, int wanted)
    {
        int count = Math.Min(Math.Max(wanted, was.Target.Length), _brokers.Length);
        if (former.Pins.TryGetValue(id, out ImmutableArray<BrokerId> pinned) && Fits(pinned))
            return (pinned, true);
        if (_hasSameBrokers && Fits(was.Target)
            && (was.IsPinned || CountRacks(was.Target) == Math.Min(count, CountRacks(_brokers))))
        {
            return (was.Target, was.IsPinned);
        }

        // The next brokers of a ring, but a rack's second broker only after the first of every rack.
        IEnumerable<(BrokerId Broker, int Step)> ring = Enumerable.Range(_placed++, _brokers.Length)
            .Select(step => (_brokers[step % _brokers.Length], step));
        return (
            [
                .. ring.GroupBy(each => _racks.GetValueOrDefault(each.Broker, ""))
                    .SelectMany(rack => rack.Select((each, rank) => (each.Broker, Order: (rank, each.Step))))
                    .OrderBy(each => each.Order).Take(count).Select(each => each.Broker),
            ],
            false);

        bool Fits(ImmutableArray<BrokerId> replicas) => replicas.Length == count && replicas.All(_brokers.Contains);
    }

    private int CountRacks(ImmutableArray<BrokerId> brokers) =>
        brokers.Select(_racks.GetValueOrDefault).OfType<string>().Distinct().Count();

    private int RequiredInSync(string? ofTopic) =>
        (ofTopic ?? old.ConfigsOf(BrokerId.None).GetValueOrDefault(MinInSyncKey)) is { } config
            ? NumberOf(config)
            : record.Hosts.Select(each => NumberOf(each.Settings.NonDefault.GetValueOrDefault(MinInSyncKey)))
                .DefaultIfEmpty().Max();

    private static int NumberOf(string? text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out int number) ? number : 0;
}
