using Broker.Server.Controller;
using Broker.Server.Queues.Transient;
using Broker.Server.Routing;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>
/// Frees deleted transient queues, and notifies consumers when their queue is deleted or the ACLs change, since one
/// without credit makes no call that could fail. A burst of metadata changes shares one pass. Thread-safe.
/// </summary>
internal sealed class QueueWatch(
    IClusterView cluster, Func<Destination, bool> exists, TransientQueues transient, TimeProvider time)
{
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<Action, Destination> _watchers = [];
    private object? _acls;
    private bool _isScheduled;

    /// <param name="changed">Called on any thread. Check the queue once after adding it.</param>
    public void Add(Action changed, Destination queue)
    {
        lock (_watchers)
            _watchers.Add(changed, queue);
    }

    public void Remove(Action changed)
    {
        lock (_watchers)
            _watchers.Remove(changed);
    }

    public void OnMetadataChanged()
    {
        lock (_watchers)
        {
            if (_isScheduled || (_watchers.Count == 0 && transient.IsEmpty))
                return;
            _isScheduled = true;
        }

        _ = NotifyAsync();
    }

    private async Task NotifyAsync()
    {
        await Task.Delay(Delay, time);
        KeyValuePair<Action, Destination>[] all;
        bool hasNewAcls;
        lock (_watchers)
        {
            object acls = cluster.Image.Access.Acls;
            (all, hasNewAcls, _acls, _isScheduled) = ([.. _watchers], !ReferenceEquals(acls, _acls), acls, false);
        }

        transient.RemoveDeleted();
        foreach ((Action changed, _) in all.Where(each => hasNewAcls || !exists(each.Value)))
            changed();
    }
}
