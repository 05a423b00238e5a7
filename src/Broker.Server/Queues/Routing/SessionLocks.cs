using Broker.Model;

namespace Broker.Server.Queues.Routing;

/// <summary>
/// The places at which the sessions of one lane are consumers, so that its end can release their locks. This broker's
/// own sessions have one too. Thread-safe.
/// </summary>
internal sealed class SessionLocks(LocalQueues queues)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Guid, HashSet<(string? Group, PartitionId Partition)>> _holders = [];
    private bool _isClosed;

    /// <summary>Call it after acquiring. If the lane has ended meanwhile, it releases the locks.</summary>
    /// <param name="group">Null for a transient queue.</param>
    public void Add(Guid holder, string? group, PartitionId partition)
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

        queues.Release(holder, group, partition, mayReturn: true);
    }

    public void Release(Guid holder)
    {
        HashSet<(string? Group, PartitionId Partition)>? held;
        lock (_gate)
            _holders.Remove(holder, out held);
        foreach ((string? group, PartitionId partition) in held ?? [])
            queues.Release(holder, group, partition, mayReturn: Volatile.Read(ref _isClosed));
    }

    public void Close()
    {
        Guid[] holders;
        lock (_gate)
            (_isClosed, holders) = (true, [.. _holders.Keys]);
        Array.ForEach(holders, Release);
    }
}
