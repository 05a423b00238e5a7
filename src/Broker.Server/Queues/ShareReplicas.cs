using System.Collections.Concurrent;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Server.Queues;

/// <summary>The share state of the partitions on this broker. Thread-safe.</summary>
internal sealed class ShareReplicas
{
    private readonly ConcurrentDictionary<PartitionId, ShareReplica> _replicas = new();

    // Taken after a replica's own lock.
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<PartitionId, ShareReplica> _relevant = new();

    /// <summary>
    /// The replicas that have led share groups, or belonged to a queue or a topic with a backlog limit. Metrics and
    /// periodic tasks read these, so ordinary topics cost them nothing.
    /// </summary>
    /// <remarks>Values would copy a large array under all locks, which can wait for a background collection.</remarks>
    internal IEnumerable<ShareReplica> Relevant => _relevant.Select(each => each.Value);

    public ShareReplica? Find(PartitionId id) => _replicas.GetValueOrDefault(id);

    /// <summary>A group's share-partition, if it exists. The error is set unless this broker is the leader.</summary>
    public (SharePartition? Share, ErrorCode Error) Find(PartitionId id, string group)
    {
        SharePartition? share = null;
        ErrorCode error = Find(id)?.Find(group, create: false, out share) ?? ErrorCode.NotLeaderOrFollower;
        return (share, error);
    }

    /// <summary>The share-partitions that this broker leads, in no particular order.</summary>
    public IEnumerable<SharePartition> Led() =>
        Relevant.Where(replica => replica.MayLeadGroups).SelectMany(replica => replica.Led());

    /// <summary>The led partitions that have share groups, sorted.</summary>
    public ShareReplica[] InUse() =>
        [.. Relevant.Where(each => each.MayLeadGroups && each.IsLeading && each.Led().Length > 0)
            .OrderBy(each => each.Partition.Id)];

    /// <summary>The led partitions that have a backlog limit, in no particular order.</summary>
    public IEnumerable<ShareReplica> Limited() => Relevant.Where(each => HasLimit(each) && each.IsLeading);

    /// <summary>The led partitions of queues whose finished jobs another group keeps, sorted.</summary>
    public IEnumerable<ShareReplica> WithSlowestReader() =>
        Relevant.Where(each => each.SlowestReader is not null && each.IsLeading).OrderBy(each => each.Partition.Id);

    public ShareReplica Add(ShareReplica replica)
    {
        Remove(replica.Id);
        replica.Owner = this;
        _replicas[replica.Id] = replica;
        Review(replica.Id);
        return replica;
    }

    /// <summary>Call after a change that can make the replica relevant.</summary>
    public void Review(PartitionId id)
    {
        lock (_gate)
        {
            if (Find(id) is { } replica && (replica.MayLeadGroups || replica.Terms.Kind.OwnsTopic || HasLimit(replica)))
                _relevant[id] = replica;
        }
    }

    public void Remove(PartitionId id)
    {
        ShareReplica? replica;
        lock (_gate)
        {
            _replicas.TryRemove(id, out replica);
            _relevant.TryRemove(id, out _);
        }

        replica?.Close();
    }

    /// <summary>Frees the share-partitions that a failed fetch has left without state.</summary>
    public void Expire()
    {
        foreach (SharePartition share in Led().Where(share => share.IsAbandoned))
            share.Guard(abandoned => Find(abandoned.Store.Id)?.Forget(abandoned), share);
    }

    public void Clear()
    {
        foreach (PartitionId id in _replicas.Keys.Order())
            Remove(id);
    }

    private static bool HasLimit(ShareReplica replica) =>
        replica.Partition.Settings.MaxBacklogBytes >= 0 || replica.Terms.MaxLength is not null;
}
