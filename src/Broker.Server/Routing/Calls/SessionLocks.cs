using Broker.Model;
using Broker.Server.Routing.Transient;
using Broker.Server.Services.Queues;

namespace Broker.Server.Routing.Calls;

/// <summary>
/// Tracks the local partitions in which sessions are consumers, whose locks do not expire. There is one for each
/// incoming lane, and one for this broker's own sessions. Thread-safe.
/// </summary>
internal sealed class SessionLocks(QueueService queues)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Guid, HashSet<(string Group, PartitionId Partition)>> _holders = [];
    private readonly Dictionary<Guid, TransientQueue> _transient = [];
    private bool _isClosed;

    /// <summary>Call it after acquiring. If the lane has ended meanwhile, it releases the locks.</summary>
    public void Add(Guid holder, string group, PartitionId partition)
    {
        lock (_gate)
        {
            if (!_isClosed)
            {
                if (!_holders.TryGetValue(holder, out var held))
                    _holders[holder] = held = [];
                held.Add((group, partition));
                return;
            }
        }

        queues.Release(group, holder.ToString(), [partition]);
    }

    /// <summary>Likewise for a transient queue. A holder uses only one.</summary>
    public void Add(Guid holder, TransientQueue queue)
    {
        lock (_gate)
        {
            if (!_isClosed)
            {
                _transient[holder] = queue;
                return;
            }
        }

        queue.Release(holder, mayReturn: true);
    }

    public void Release(Guid holder)
    {
        TransientQueue? queue;
        lock (_gate)
            _transient.Remove(holder, out queue);
        queue?.Release(holder, mayReturn: Volatile.Read(ref _isClosed));

        HashSet<(string Group, PartitionId Partition)>? held;
        lock (_gate)
            _holders.Remove(holder, out held);
        foreach ((string group, PartitionId partition) in held ?? [])
            queues.Release(group, holder.ToString(), [partition]);
    }

    public void Close()
    {
        Guid[] holders;
        lock (_gate)
            (_isClosed, holders) = (true, [.. _holders.Keys, .. _transient.Keys]);
        Array.ForEach(holders, Release);
    }
}
