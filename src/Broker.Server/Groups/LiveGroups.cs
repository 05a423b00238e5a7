using Broker.Protocol;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer.Log;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.State;

namespace Broker.Server.Groups;

/// <summary>
/// The classic groups of one coordinator that have state beyond its table: those with current or joining members. An
/// empty group has no entry here. Every call must hold the coordinator's lock.
/// </summary>
/// <param name="append">Appends records, and reports the outcome under the lock.</param>
/// <param name="due">Called without the lock when a group's timer fires.</param>
internal sealed class LiveGroups(
    GroupTable table,
    GroupResources resources,
    GroupBudget budget,
    Action<IReadOnlyList<GroupRecord>, Action<ErrorCode>> append,
    Action<LiveGroup> due)
{
    private readonly SortedDictionary<string, LiveGroup> _groups = new(StringComparer.Ordinal);
    private readonly long _epoch = resources.Time.GetTimestamp();

    public TimeSpan Now => resources.Time.GetElapsedTime(_epoch);

    /// <summary>Sorted.</summary>
    public IReadOnlyCollection<string> Ids => _groups.Keys;

    /// <summary>Starts a term, in which every stored member has a full session timeout.</summary>
    public void Begin()
    {
        foreach (string id in table.Ids)
        {
            if (table.MetadataOf(id) is { Metadata.Members.Count: > 0 })
                Settle(Get(id));
        }
    }

    public void End()
    {
        foreach (LiveGroup live in _groups.Values)
        {
            Disarm(live);
            live.Group.Resign(ErrorCode.NotCoordinator);
            budget.Recount(live, isRemoved: true);
        }

        _groups.Clear();
    }

    public LiveGroup? Find(string id) => _groups.GetValueOrDefault(id);

    /// <summary>
    /// Returns the group, restored from the table if necessary. Call <see cref="Settle"/> afterwards.
    /// </summary>
    public LiveGroup Get(string id)
    {
        if (_groups.TryGetValue(id, out LiveGroup? live))
            return live;

        ClassicGroup group = table.MetadataOf(id) is { } stored
            ? ClassicGroup.FromMetadata(stored.Metadata, resources.Groups, resources.NewId, Now)
            : new ClassicGroup(id, resources.Groups, resources.NewId);
        group.ReportTo(resources.Events);
        _groups.Add(id, live = new LiveGroup(group, due));
        return live;
    }

    /// <summary>Drops a group that is idle, deleted, or moving to the consumer protocol.</summary>
    public void Release(LiveGroup live)
    {
        Disarm(live);
        _groups.Remove(live.Group.GroupId);
        budget.Recount(live, isRemoved: true);
    }

    /// <summary>Loads a group that was downgraded from the consumer protocol, or whose upgrade failed.</summary>
    public void Adopt(string id) => Settle(Get(id));

    /// <summary>Drops an empty group from memory. If the result is None, the caller may delete its records.</summary>
    public ErrorCode Delete(string id)
    {
        if (Find(id) is not { } live)
            return table.Ids.Contains(id) ? ErrorCode.None : ErrorCode.GroupIdNotFound;
        if (live.Group.Delete() is var error && error != ErrorCode.None)
            return error;

        Release(live);
        return ErrorCode.None;
    }

    public ErrorCode CheckOffsetDelete(string id)
    {
        if (Find(id) is not { } live)
            return table.Ids.Contains(id) ? ErrorCode.None : ErrorCode.GroupIdNotFound;
        return live.Group.MemberCount == 0 || live.Group.ProtocolType == Subscriptions.ProtocolType
            ? ErrorCode.None
            : ErrorCode.NonEmptyGroup;
    }

    /// <summary>Whether the members may be reading a topic. Null for a group without members.</summary>
    public Func<string, bool>? SubscriptionOf(string id)
    {
        if (Find(id)?.Group is not { MemberCount: > 0 } group)
            return null;

        // Subscriptions are unknown during a rebalance, so every topic counts as in use.
        return group is { State: GroupState.Stable, ProtocolType: Subscriptions.ProtocolType }
            && Subscriptions.InUse(group.Describe()) is { } topics ? topics.Contains : _ => true;
    }

    /// <summary>Runs after each call to a group: appends its pending writes, and sets its timer.</summary>
    public void Settle(LiveGroup live)
    {
        while (live.Group.TryTakeWrite(out GroupWrite write))
            Write(live, write);

        if (IsForgettable(live))
        {
            Release(live);
            return;
        }

        budget.Recount(live, isRemoved: Find(live.Group.GroupId) != live);
        TimeSpan? next = live.Group.NextDeadline;
        if (next == live.ArmedFor)
            return;

        Disarm(live);
        if (next is not { } at)
            return;

        live.ArmedFor = at;
        resources.Deadlines.Add(live, resources.Deadlines.After(at > Now ? at - Now : TimeSpan.Zero));
    }

    /// <summary>Handles a group's timeouts. Ignores the timer of a group that was dropped.</summary>
    public void Expire(LiveGroup live)
    {
        if (Find(live.Group.GroupId) != live)
            return;

        // The timer may have been set again since it fired, so it is removed from the heap.
        Disarm(live);
        live.Group.Expire(Now);
        Settle(live);
    }

    private void Write(LiveGroup live, GroupWrite write)
    {
        if (!budget.Admits(live, write.Metadata))
        {
            live.Group.Persisted(write.Ticket, ErrorCode.PolicyViolation, Now);
            return;
        }

        live.WriteBytes = GroupSizes.Classic(write.Metadata);
        live.Writes++;
        long now = resources.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var metadata = new GroupMetadataRecord(live.Group.GroupId, new StoredGroup(write.Metadata, now));

        // If this was an empty consumer protocol group, the same batch deletes its old records.
        append([.. table.ConsumerOf(live.Group.GroupId) is { } old ? Changes.End(old) : [], metadata], error =>
        {
            live.Writes--;
            if (Find(live.Group.GroupId) != live)
                return;
            live.Group.Persisted(write.Ticket, error, Now);
            Settle(live);
        });
    }

    // Only if the table is up to date: a group that is restored from it must not get back removed members.
    private bool IsForgettable(LiveGroup live) =>
        live.Writes == 0 && live.Group.IsIdle && live.Group.NextDeadline is null
        && (table.MetadataOf(live.Group.GroupId) is { } stored
            ? stored.Metadata.Members.Count == 0 && stored.Metadata.Generation == live.Group.Generation
            : live.Group.Generation == 0);

    private void Disarm(LiveGroup live)
    {
        if (live.ArmedFor is not null)
            resources.Deadlines.Remove(live);
        live.ArmedFor = null;
    }
}
