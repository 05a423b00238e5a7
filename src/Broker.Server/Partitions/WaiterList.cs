namespace Broker.Server.Partitions;

/// <summary>The waiters for a change of a partition. Waking takes no lock while there are none.</summary>
internal sealed class WaiterList
{
    private readonly Lock _gate = new();
    private List<PartitionWaiter> _waiters = [];
    private List<PartitionWaiter>? _spare = [];
    private volatile bool _any;
    private long _changes;

    /// <summary>How often <see cref="WakeAll"/> was called. It rises before any waiter is woken.</summary>
    public long Changes => Volatile.Read(ref _changes);

    public void Add(PartitionWaiter waiter)
    {
        lock (_gate)
        {
            _waiters.Add(waiter);
            _any = true;
        }
    }

    public void Remove(PartitionWaiter waiter)
    {
        lock (_gate)
        {
            // Search from the end, because recently added waiters are removed most often.
            int at = _waiters.LastIndexOf(waiter);
            if (at < 0)
                return;
            _waiters[at] = _waiters[^1];
            _waiters.RemoveAt(_waiters.Count - 1);
        }
    }

    /// <summary>Wakes and removes all waiters. Any thread.</summary>
    public void WakeAll()
    {
        // A waiter that registers after this check is certain to see the change when it reads the state.
        Interlocked.Increment(ref _changes);
        if (!_any)
            return;

        List<PartitionWaiter> woken;
        lock (_gate)
        {
            woken = _waiters;
            _waiters = Interlocked.Exchange(ref _spare, null) ?? [];
            _any = false;
        }

        foreach (PartitionWaiter waiter in woken)
            waiter.Wake();
        woken.Clear();
        Volatile.Write(ref _spare, woken);
    }
}
