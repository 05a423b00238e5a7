using System.Collections.Concurrent;
using Broker.Server.Security;
using Broker.Server.Services.Fetching;

namespace Broker.Server.Handlers.Fetching;

/// <summary>
/// A broker's fetch sessions, limited to a number of slots. A new session can evict one that has been idle for the
/// eviction time, or a smaller one that is older than that. Any thread; using a session takes no lock.
/// </summary>
/// <param name="patience">The eviction time.</param>
/// <param name="newId">Returns a random positive id.</param>
internal sealed class FetchSessionCache(int slots, TimeSpan patience, TimeProvider time, Func<int> newId)
{
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<int, FetchSession> _byId = [];

    // In the order of creation.
    private readonly LinkedList<FetchSession> _sessions = [];

    // Closed after the lock is released, since that takes each session's own.
    private readonly ConcurrentQueue<FetchSession> _removed = [];

    /// <summary>The most partitions in all sessions together.</summary>
    public int MaxPartitions { get; init => Implicit.Capacity = field = value; } = int.MaxValue;

    /// <summary>They take no slots, and only the partitions that the other sessions leave free.</summary>
    public ImplicitSessionCache Implicit { get; } = new();

    /// <summary>Whether that many more partitions fit. Evicts unused sessions to make them fit.</summary>
    public bool Fits(int partitions)
    {
        bool fits;
        lock (_gate)
        {
            fits = TryMakeFit(partitions);
            LimitImplicit();
        }

        CloseRemoved();
        return fits;
    }

    /// <summary>Marks a session as used. Returns null if it is unknown, evicted, or another user's.</summary>
    public FetchSession? Use(int id, Principal? user = null)
    {
        if (!_byId.TryGetValue(id, out FetchSession? session) || session.Owner != user)
            return null;

        session.UsedAt = time.GetTimestamp();
        return session;
    }

    /// <summary>Creates a session from a completed full fetch.</summary>
    /// <param name="byId">Whether the session identifies topics by id.</param>
    /// <returns>The session id, or 0 if the cache is full.</returns>
    public int Open(FetchRound round, bool byId, Principal? user = null)
    {
        int id = 0;
        lock (_gate)
        {
            if ((_sessions.Count < slots || TryEvict(round.Count)) && TryMakeFit(round.Count))
                id = Add(round, byId, user);
            LimitImplicit();
        }

        CloseRemoved();
        return id;
    }

    public void Close(int id, Principal? user = null)
    {
        if (id == 0)
            return;

        lock (_gate)
        {
            if (_byId.TryGetValue(id, out FetchSession? session) && session.Owner == user)
                Remove(session);
            LimitImplicit();
        }

        CloseRemoved();
    }

    private int Add(FetchRound round, bool byId, Principal? user)
    {
        int id = newId();
        while (_byId.ContainsKey(id))
            id = newId();
        var session = new FetchSession(id, byId, round) { Owner = user };
        session.MadeAt = session.UsedAt = time.GetTimestamp();
        _byId[id] = session;
        _sessions.AddLast(session.Node);
        return id;
    }

    private long CountPartitions() => _sessions.Sum(static session => (long)session.Count);

    private void LimitImplicit() => Implicit.Capacity = MaxPartitions - CountPartitions();

    private bool TryMakeFit(int partitions)
    {
        long total = partitions + CountPartitions();
        while (total > MaxPartitions && LeastRecentlyUsed() is { } oldest && IsOver(oldest.UsedAt))
        {
            total -= oldest.Count;
            Remove(oldest);
        }

        return total <= MaxPartitions;
    }

    private bool TryEvict(int partitions)
    {
        FetchSession? leaver = LeastRecentlyUsed();
        if (leaver is null || !IsOver(leaver.UsedAt))
            leaver = SmallestOfAge() is { } small && small.Count < partitions ? small : null;
        if (leaver is not null)
            Remove(leaver);
        return leaver is not null;
    }

    private FetchSession? LeastRecentlyUsed() => _sessions.MinBy(static session => session.UsedAt);

    private FetchSession? SmallestOfAge()
    {
        FetchSession? smallest = null;
        foreach (FetchSession session in _sessions)
        {
            if (IsOver(session.MadeAt) && session.Count < (smallest?.Count ?? int.MaxValue))
                smallest = session;
        }

        return smallest;
    }

    private bool IsOver(long since) => time.GetElapsedTime(since) > patience;

    private void Remove(FetchSession session)
    {
        _byId.TryRemove(session.Id, out _);
        _sessions.Remove(session.Node);
        _removed.Enqueue(session);
    }

    private void CloseRemoved()
    {
        while (_removed.TryDequeue(out FetchSession? session))
            session.Close();
        Implicit.Trim();
    }
}
