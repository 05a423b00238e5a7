using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Partitions.Reading;

namespace Broker.Server.Partitions;

/// <summary>
/// The partitions that run on this broker. Any thread may look them up; only the reconciler adds and removes them.
/// </summary>
internal sealed class HostedPartitions(
    PartitionResources resources, Action<PartitionId> leadershipChanged) : IPartitions
{
    // Enumeration is in hash order, so sort wherever the order matters.
    private readonly ConcurrentDictionary<PartitionId, Partition> _partitions = new();
    private readonly ConcurrentDictionary<PartitionId, long> _retentionLoweredAt = new();

    /// <summary>Replaced after each change, so that a concurrent sort stores its result in the old box.</summary>
    private volatile StrongBox<IReadOnlyList<Partition>?> _sorted = new();

    /// <summary>Raised after a partition's settings have changed.</summary>
    public event Action<PartitionId>? Configured;

    IPartition? IPartitions.Find(in PartitionId id) => Find(id);

    IReadOnlyList<IPartition> IPartitions.All() => All();

    public Partition? Find(PartitionId id) => _partitions.GetValueOrDefault(id);

    public IReadOnlySet<PartitionId> Ids() => new SortedSet<PartitionId>(_partitions.Keys);

    /// <summary>Sorted by partition id.</summary>
    public IReadOnlyList<Partition> All() => _sorted.Value ??= [.. _partitions.Values.OrderBy(each => each.Id)];

    public Partition Make(
        PartitionId id, TopicSettings settings, QueueTerms queue, string topic = "", bool isRestoring = false,
        OffsetGaps? gaps = null) => new(id, settings, resources, leadershipChanged)
        {
            Queue = queue,
            Topic = topic,
            IsRestoring = isRestoring,
            Gaps = gaps ?? OffsetGaps.None,
        };

    public void ReadRemotelyWith(IRemoteReads reads) => resources.RemoteReads = reads;

    /// <inheritdoc cref="PartitionResources.IsSealed"/>
    public void Seal() => resources.IsSealed = true;

    public void Add(Partition partition)
    {
        _partitions[partition.Id] = partition;
        _sorted = new();

        // Its replica is already running, and may have been elected before it could be found here.
        leadershipChanged(partition.Id);
    }

    /// <summary>The partitions that this broker leads, in no particular order.</summary>
    public IEnumerable<PartitionId> Led() =>
        _partitions.Where(pair => pair.Value.Status is { IsLeader: true }).Select(pair => pair.Key);

    public void Update(PartitionId id, TopicSettings settings, QueueTerms queue)
    {
        if (!_partitions.TryGetValue(id, out Partition? partition))
            return;

        (TopicSettings before, QueueTerms terms) = (partition.Settings, partition.Queue);
        partition.Queue = queue;
        partition.Configure(settings);
        if (settings != before || queue != terms)
            Configured?.Invoke(id);

        // As an unsigned number, -1 (no limit) is the highest.
        if (unchecked((ulong)settings.RetentionMs < (ulong)before.RetentionMs
            || (ulong)settings.RetentionBytes < (ulong)before.RetentionBytes) || (settings.Deletes && !before.Deletes))
        {
            _retentionLoweredAt[id] = resources.Time.GetTimestamp();
        }
    }

    /// <summary>The monotonic timestamp of the last config change that made the partition retain less.</summary>
    public long? RetentionLoweredAt(PartitionId id) => _retentionLoweredAt.TryGetValue(id, out long at) ? at : null;

    public void Remove(PartitionId id)
    {
        _retentionLoweredAt.TryRemove(id, out _);
        if (_partitions.TryRemove(id, out Partition? partition))
        {
            _sorted = new();
            partition.Budget.Close();
            partition.WakeReaders();
            leadershipChanged(id);
        }
    }
}
