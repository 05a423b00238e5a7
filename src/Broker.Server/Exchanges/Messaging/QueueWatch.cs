using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model;
using Broker.Server.Routing;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>
/// Frees deleted transient queues, and notifies consumers when their queue is deleted or the ACLs change, since one
/// without credit makes no call that could fail. A burst of metadata changes shares one pass, which checks only the
/// queues that the changes concern. Thread-safe.
/// </summary>
/// <param name="hasTransient">Whether this broker owns any transient queue.</param>
/// <param name="refresh">Applies the metadata to these transient queues; null stands for all.</param>
internal sealed class QueueWatch(
    Func<Destination, bool> exists, Func<bool> hasTransient, Action<IEnumerable<TopicId>?> refresh, TimeProvider time)
    : IMetadataSubscriber
{
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new();
    private readonly Dictionary<TopicId, Dictionary<Action, Destination>> _watchers = [];

    /// <summary>The queues for the next pass; null for all.</summary>
    private HashSet<TopicId>? _changed = [];
    private object? _acls;
    private bool _hasNewAcls;
    private bool _isScheduled;

    /// <param name="changed">Called on any thread. Check the queue once after adding it.</param>
    public void Add(Action changed, Destination queue)
    {
        lock (_gate)
        {
            if (!_watchers.TryGetValue(queue.Id, out Dictionary<Action, Destination>? ofQueue))
                _watchers[queue.Id] = ofQueue = [];
            ofQueue.Add(changed, queue);
        }
    }

    public void Remove(Action changed, Destination queue)
    {
        lock (_gate)
        {
            if (_watchers.TryGetValue(queue.Id, out var ofQueue) && ofQueue.Remove(changed) && ofQueue.Count == 0)
                _watchers.Remove(queue.Id);
        }
    }

    void IMetadataSubscriber.Loaded(ClusterImage image) => Schedule(image, queues: null);

    void IMetadataSubscriber.Applied(ClusterImage image, IReadOnlyList<MetadataRecord> records) =>
        Schedule(image, records.All(NamesItsQueues) ? records.SelectMany(QueuesOf) : null);

    void IMetadataSubscriber.LeadershipChanged(MetadataLeadership leadership) => Schedule(image: null, queues: null);

    /// <summary>Whether the record ends or changes no other queues than <see cref="QueuesOf"/> returns.</summary>
    private static bool NamesItsQueues(MetadataRecord record) => record
        is (TopologyRecord and not DeclarationRemoved { Declaration: VirtualHostDeclaration })
        or TopicCreated or TopicDeleted or TopicConfigsChanged or TopicCharged or SingleReplicaCreated
        or PartitionsAdded or GroupConfigsChanged or QueueDeletionChanged or LeadershipReported or ProducerIdsAllocated;

    private static IEnumerable<TopicId> QueuesOf(MetadataRecord record) => record switch
    {
        TopicDeleted deleted => [deleted.Topic],
        DeclarationRemoved { Declaration: QueueDeclaration queue } => [queue.Id],
        PoliciesApplied applied => [applied.Queue],
        QueueOverrides set => [set.Queue],
        _ => [],
    };

    private void Schedule(ClusterImage? image, IEnumerable<TopicId>? queues)
    {
        bool ownsQueues = hasTransient();
        lock (_gate)
        {
            object? previous = _acls;
            _acls = image?.Access.Acls ?? previous;
            if (_watchers.Count == 0 && !ownsQueues)
                return;
            _hasNewAcls |= !ReferenceEquals(_acls, previous);
            if (queues is null || _hasNewAcls)
                _changed = null;
            else
                _changed?.UnionWith(queues);
            if (_isScheduled)
                return;
            _isScheduled = true;
        }

        _ = NotifyAsync();
    }

    private async Task NotifyAsync()
    {
        await Task.Delay(Delay, time);
        KeyValuePair<Action, Destination>[] watchers;
        HashSet<TopicId>? queues;
        bool hasNewAcls;
        lock (_gate)
        {
            (queues, hasNewAcls, _changed, _hasNewAcls, _isScheduled) = (_changed, _hasNewAcls, [], false, false);
            IEnumerable<TopicId> watched = queues?.Where(_watchers.ContainsKey) ?? _watchers.Keys;
            watchers = [.. watched.SelectMany(id => _watchers[id])];
        }

        refresh(queues);
        foreach ((Action changed, _) in watchers.Where(each => hasNewAcls || !exists(each.Value)))
            changed();
    }
}
