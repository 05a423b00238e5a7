namespace Broker.Replication;

/// <summary>
/// Delivers the loss and the return of peers to the groups of one owner loop. Inactive groups get them a limited number
/// at a time, the followers of that peer first. If thousands woke at once, their ticks and heartbeats would delay every
/// election, and take the CPU time that a returning broker needs to catch up. OWNER only.
/// </summary>
/// <param name="deliver">Delivers one event to one group, and has the group settled.</param>
/// <param name="maxWoken">How many groups may be recovering because of the events.</param>
/// <param name="timeoutTicks">A group that does not recover counts for this long.</param>
internal sealed class PeerEvents(Action<GroupOwner, ReplicaEvent> deliver, int maxWoken, int timeoutTicks)
{
    /// <summary>A flapping link adds events faster than the groups take them.</summary>
    private const int MaxEvents = 64;

    /// <summary>The events that some group has not received yet, in order.</summary>
    private readonly List<ReplicaEvent> _events = [];

    /// <summary>Those groups, each with the index of its first undelivered event.</summary>
    private readonly Dictionary<GroupOwner, int> _deferred = [];

    /// <summary>The order in which they wake. It may still hold groups that have caught up.</summary>
    private readonly Queue<GroupOwner> _followers = new();
    private readonly Queue<GroupOwner> _others = new();
    private readonly List<(GroupOwner Group, long WokenAt)> _woken = [];

    /// <param name="hearsAnyPeer">Whether the heartbeats of some broker still arrive.</param>
    public void Add(ReplicaEvent item, IReadOnlyCollection<GroupOwner> groups, bool hearsAnyPeer)
    {
        // The leaders of a broker that may be isolated must not be slow to step down.
        bool isUrgent = groups.Count <= maxWoken || !hearsAnyPeer || _events.Count >= MaxEvents
            || (IsLoss(item) && _events.Exists(earlier => IsLoss(earlier) && earlier.Peer != item.Peer));

        // Elections do not wait for the groups that are probing a returning peer.
        if (IsLoss(item) && _events is [.., { Kind: ReplicaEventKind.PeerReturned }])
            _woken.Clear();
        _events.Add(item);
        foreach (GroupOwner group in groups)
        {
            bool isNew = _deferred.TryAdd(group, _events.Count - 1);
            if (isUrgent || group.IsActive)
                CatchUp(group);
            else if (group.Core.Leader == item.Peer)
                _followers.Enqueue(group);
            else if (isNew)
                _others.Enqueue(group);
        }

        WakeNext();
    }

    /// <summary>Must precede any other event of the group, which may be a message of a newer session.</summary>
    public void CatchUp(GroupOwner group)
    {
        if (_deferred.Count == 0 || !_deferred.Remove(group, out int next))
            return;
        for (; next < _events.Count; next++)
            deliver(group, _events[next]);
    }

    /// <summary>Call on every tick.</summary>
    public void WakeNext()
    {
        if (_events.Count == 0)
            return;

        _woken.RemoveAll(each => !each.Group.IsRecovering || each.Group.Core.Now - each.WokenAt >= timeoutTicks);
        while (_woken.Count < maxWoken
            && (_followers.TryDequeue(out GroupOwner? group) || _others.TryDequeue(out group)))
        {
            bool slept = group.IsAsleep;
            CatchUp(group);
            if (slept && !group.IsAsleep)
                _woken.Add((group, group.Core.Now));
        }

        if (_deferred.Count == 0)
            Reset();
    }

    private static bool IsLoss(in ReplicaEvent item) =>
        item.Kind is ReplicaEventKind.PeerLost or ReplicaEventKind.PeerGone;

    private void Reset()
    {
        _events.Clear();
        _woken.Clear();
        _followers.Clear();
        _others.Clear();
        _deferred.TrimExcess();
        _followers.TrimExcess();
        _others.TrimExcess();
    }
}
