using System.Collections.Concurrent;
using Broker.Model;

namespace Broker.Server.Queues;

/// <summary>The share state of the partitions on this broker. Thread-safe.</summary>
internal sealed class ShareReplicas
{
    private readonly ConcurrentDictionary<PartitionId, ShareReplica> _replicas = new();

    // Values would copy a large array under all locks, and such an allocation can wait for a background collection.
    private IEnumerable<ShareReplica> All => _replicas.Select(each => each.Value);

    public ShareReplica? Find(PartitionId id) => _replicas.GetValueOrDefault(id);

    /// <summary>The share-partitions that this broker leads, in no particular order.</summary>
    public IEnumerable<SharePartition> Led() =>
        _replicas.Where(replica => replica.Value.MayLeadGroups).SelectMany(replica => replica.Value.Led());

    /// <summary>The led partitions that have share groups, sorted.</summary>
    public ShareReplica[] InUse() =>
        [.. All.Where(each => each.MayLeadGroups && each.IsLeading && each.Led().Length > 0)
            .OrderBy(each => each.Partition.Id)];

    /// <summary>The led partitions that have a backlog limit, in no particular order.</summary>
    public IEnumerable<ShareReplica> Limited() =>
        All.Where(each =>
            each.Partition.Settings is { MaxBacklogBytes: >= 0 } or { MaxBacklogRecords: >= 0 } && each.IsLeading);

    /// <summary>The led partitions of queues whose finished jobs another group keeps, sorted.</summary>
    public IEnumerable<ShareReplica> WithSlowestReader() =>
        All.Where(each => each.SlowestReader is not null && each.IsLeading).OrderBy(each => each.Partition.Id);

    public ShareReplica Add(ShareReplica replica)
    {
        Find(replica.Partition.Id)?.Close();
        return _replicas[replica.Partition.Id] = replica;
    }

    public void Remove(PartitionId id)
    {
        if (_replicas.TryRemove(id, out ShareReplica? replica))
            replica.Close();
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
}
