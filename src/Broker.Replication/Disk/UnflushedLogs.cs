namespace Broker.Replication;

/// <summary>The relaxed groups of a write lane whose logs have unflushed writes. Thread-safe.</summary>
internal sealed class UnflushedLogs
{
    private readonly Lock _gate = new();
    private readonly List<GroupOwner> _groups = [];
    private long _shortestInterval = long.MaxValue;

    public bool IsEmpty
    {
        get
        {
            lock (_gate)
                return _groups.Count == 0;
        }
    }

    /// <summary>The broker's interval, or that of an unflushed log whose topic has a shorter one.</summary>
    public TimeSpan FlushInterval(TimeSpan longest) =>
        TimeSpan.FromTicks(Math.Min(longest.Ticks, Volatile.Read(ref _shortestInterval)));

    public void Add(GroupOwner owner)
    {
        lock (_gate)
        {
            Volatile.Write(ref _shortestInterval, FlushInterval(owner.Log.Log.WriteOptions.FlushInterval).Ticks);
            if (owner.Unflushed.ListedAt >= 0)
                return;

            owner.Unflushed.ListedAt = _groups.Count;
            _groups.Add(owner);
        }
    }

    public void Remove(GroupOwner owner)
    {
        if (!owner.Unflushed.IsRelaxed)
            return;

        lock (_gate)
        {
            int at = owner.Unflushed.ListedAt;
            if (at < 0)
                return;

            // Swap with the last element for O(1) removal, because all groups may leave the list in one round.
            GroupOwner last = _groups[^1];
            (_groups[at], last.Unflushed.ListedAt) = (last, at);
            _groups.RemoveAt(_groups.Count - 1);
            owner.Unflushed.ListedAt = -1;
        }
    }

    /// <summary>Makes the next round of every group flush, and returns the groups.</summary>
    public GroupOwner[] DemandAll()
    {
        lock (_gate)
        {
            Volatile.Write(ref _shortestInterval, long.MaxValue);
            _groups.ForEach(static owner => owner.Unflushed.Demand());
            return [.. _groups];
        }
    }
}
