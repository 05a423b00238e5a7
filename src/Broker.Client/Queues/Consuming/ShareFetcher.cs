using Broker.Client.Connections;
using Broker.Client.Consuming;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Queues.Consuming;

/// <summary>
/// A queue consumer's background loop. It routes the assigned partitions to sessions, divides the demand among those,
/// sends acknowledgements and maintains locks. Guarded by the state's lock.
/// </summary>
internal sealed class ShareFetcher(
    ClientOptions options, QueueState state, MetadataCache metadata, RecordDecoder decode)
{
    private static readonly TimeSpan MaxTick = TimeSpan.FromMilliseconds(100);

    /// <summary>How often an exclusive consumer looks for added partitions, which may be assigned to others.</summary>
    private static readonly TimeSpan PartitionCheckInterval = TimeSpan.FromSeconds(5);

    private readonly ConnectionPool _pool = metadata.CreatePool();
    private readonly Dictionary<HostAndPort, ShareSession> _sessions = [];

    // The partitions that change sessions once the requests in flight have ended.
    private readonly HashSet<(TopicId Topic, int Index)> _moving = [];
    private (ClusterSnapshot? Cluster, object? Assigned, object? Topics) _routed;
    private Task _refreshing = Task.CompletedTask;
    private bool _hasUnrouted;
    private FailedFetches? _unrouted;
    private long _nextTick;
    private long _nextRefresh;
    private long _nextPartitionCheck;

    public IReadOnlyList<TopicPartition> Assignment { get; private set; } = [];

    public IEnumerable<SessionPartition> Partitions => _sessions.Values.SelectMany(each => each.Partitions.Values);

    private TimeSpan Tick => state.LockDuration / 10 < MaxTick ? state.LockDuration / 10 : MaxTick;

    /// <summary>Ends when the consumer is closed and so are its sessions, or when the token is cancelled.</summary>
    public async Task RunAsync(CancellationToken abort)
    {
        try
        {
            while (Step() is { } wait)
            {
                foreach (ShareSession session in _sessions.Values)
                    session.StartCalls();
                await state.Signal.WaitAsync(wait, abort).ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            lock (state.Lock)
                state.Fail(state.FatalError = e);
        }

        lock (state.Lock)
        {
            foreach (ShareSession session in _sessions.Values)
                session.Reset(mayKeepLocks: false);
            Assignment = [];
        }

        await _pool.DisposeAsync().ConfigureAwait(false);
    }

    /// <inheritdoc cref="ConsumerControl.FindUnreadable"/>
    public string? FindUnreadable(TimeSpan time)
    {
        lock (state.Lock)
        {
            return _sessions.Values.Select(session => session.FindUnreadable(time))
                .Append(_unrouted?.Describe("a partition", options.Clock, time))
                .FirstOrDefault(each => each is not null);
        }
    }

    /// <summary>Returns how long to wait for the next step, or null at the end.</summary>
    private TimeSpan? Step()
    {
        lock (state.Lock)
        {
            foreach (ShareSession session in _sessions.Values)
            {
                session.ApplyResults();
                session.CheckConnection(options.Clock.GetTimestamp());
            }

            long now = options.Clock.GetTimestamp();
            Route(now);
            RefreshIfDue(now);
            state.ReleaseUnread(now);
            if (now >= _nextTick)
                Maintain(now);
            state.LastDeliveries.Step(_sessions.Values, now);
            Send(now);
            if (state.IsClosed && CloseSessions(now))
                return null;

            _nextTick = Math.Min(_nextTick, now + Deadlines.Ticks(options, Tick));
            long next = state.AcknowledgeAt is { } due && due > now ? Math.Min(due, _nextTick) : _nextTick;
            return options.Clock.GetElapsedTime(now, next) + TimeSpan.FromMilliseconds(1);
        }
    }

    /// <summary>
    /// True once all are closed. Closing a session also releases the locks that have just moved to its broker, so none
    /// is closed while an acknowledgement may still have to follow its lock.
    /// </summary>
    private bool CloseSessions(long now) =>
        !(state.MovesLocks && Partitions.Any(each => each.Held.Any(held => held.IsAcknowledged && held.Result is null)))
        && _sessions.Values.Count(session => session.Close(now)) == _sessions.Count;

    private void Route(long now)
    {
        ClusterSnapshot cluster = metadata.Current;
        if (_routed == (cluster, state.Assigned, state.Topics) && _moving.Count == 0)
            return;
        (_routed, _hasUnrouted) = ((cluster, state.Assigned, state.Topics), false);
        _moving.Clear();
        foreach ((HostAndPort address, ShareSession session) in _sessions.ToArray())
        {
            foreach (SessionPartition partition in session.Partitions.Values.ToArray())
            {
                HostAndPort leader = cluster.AddressOfLeader(partition.Name) ?? address;
                (partition.IsWanted, partition.IsLeaving) = (false, leader != address);
                if (partition.IsLeaving)
                    Move(partition, session, leader, now);
            }
        }

        var names = state.Topics.ToLookup(cluster.IdOf);
        List<TopicPartition> assignment = [];
        foreach ((TopicId topic, int index) in state.Settings.Exclusive ? AllPartitions(cluster) : state.Assigned)
        {
            TopicPartition name = new(names[topic].FirstOrDefault(""), index);
            if (names.Contains(topic))
                assignment.Add(name);
            if (cluster.AddressOfLeader(name) is not { } leader)
            {
                _hasUnrouted = true;
                continue;
            }

            if (_moving.Contains((topic, index)))
                continue;
            ShareSession session = SessionWith(leader);
            if (session.Partitions.Find((topic, index)) is not { } partition)
            {
                session.Partitions.Put(partition = new(state, topic, name));
                session.InterruptPoll(now);
            }

            partition.IsWanted = true;
        }

        Assignment = assignment;
    }

    /// <summary>A member that the broker refuses still has a part of the assignment.</summary>
    private IEnumerable<(TopicId Topic, int Index)> AllPartitions(ClusterSnapshot cluster) =>
        from topic in state.Topics
        where cluster.IdOf(topic) is not null
        from index in Enumerable.Range(0, cluster.Topics[topic].Leaders.Length)
        select (cluster.IdOf(topic)!.Value, index);

    private ShareSession SessionWith(HostAndPort leader)
    {
        if (!_sessions.TryGetValue(leader, out ShareSession? session))
            _sessions.Add(leader, session = new(leader, state, _pool, metadata, decode));
        return session;
    }

    /// <summary>Takes a partition's locks to its new leader, once no request in flight can change them.</summary>
    private void Move(SessionPartition partition, ShareSession from, HostAndPort leader, long now)
    {
        if (partition is { Held.Count: 0, IsSuspended: false } && !from.Awaits(partition))
            return;
        partition.Suspend();
        if (!partition.IsSuspended)
            return;

        (TopicId, int) key = (partition.Topic, partition.Name.Partition);
        ShareSession to = SessionWith(leader);
        SessionPartition? replaced = to.Partitions.Find(key);
        if (from.Awaits(partition) || (replaced is not null && to.Awaits(replaced)))
        {
            _moving.Add(key);
            from.InterruptPoll(now);
            to.InterruptPoll(now);
            return;
        }

        // The old session must still forget the partition.
        from.Partitions.Put(new(state, partition.Topic, partition.Name)
        {
            IsInSession = partition.IsInSession,
            IsLeaving = true,
        });
        if (replaced is { Held.Count: > 0 })
        {
            partition.LoseLocks();
            return;
        }

        (partition.IsInSession, partition.IsLeaving) = (replaced is { IsInSession: true }, false);
        partition.NotBefore = 0;
        to.Partitions.Put(partition);
    }

    private void RefreshIfDue(long now)
    {
        if (state.Settings.Exclusive && now >= _nextPartitionCheck)
            (state.NeedsMetadata, _nextPartitionCheck) = (true, now + Deadlines.Ticks(options, PartitionCheckInterval));
        if (!(state.NeedsMetadata || _hasUnrouted) || !_refreshing.IsCompleted || now < _nextRefresh
            || (state.IsClosed && !Partitions.Any(each => each.HasSuspendedLocks)))
        {
            return;
        }

        (state.NeedsMetadata, _nextRefresh) = (false, now + Deadlines.Ticks(options, MaxTick));
        string[] topics = state.Topics;
        _refreshing = Task.Run(async () =>
        {
            try
            {
                ClusterSnapshot cluster = await metadata.RefreshAsync(topics, default).ConfigureAwait(false);
                lock (state.Lock)
                {
                    foreach (string topic in topics.Where(cluster.Errors.ContainsKey))
                        state.Warn($"finding topic '{topic}'", ErrorText.MessageFor(cluster.Errors[topic]));
                }
            }
            catch (Exception e) when (e is UnreachableException or RequestException or ObjectDisposedException)
            {
                // The request that needed the metadata fails again, and reports the cause.
            }

            state.Signal.Set();
        });
    }

    private void Maintain(long now)
    {
        _nextTick = now + Deadlines.Ticks(options, Tick);
        if (_hasUnrouted)
            options.ReportWait("a partition that has no leader");
        _unrouted = _hasUnrouted ? FailedFetches.After(_unrouted, options.Clock, "it has no leader") : null;
        foreach (ShareSession session in _sessions.Values)
            session.Partitions.Maintain(now, session.LastFetchAt);
    }

    private void Send(long now)
    {
        long shortfall = state.Shortfall, total = state.Demand.Total;
        int backlogs = _sessions.Values.Count(each => each.HasBacklog && (each.IsFetching || each.CanFetch(now)));

        // With less demand than brokers that have records, they take turns, and do not wait if they have run out.
        bool takesTurns = total < backlogs;
        long turns = shortfall - _sessions.Values.Count(each => each.HasBacklog && each.IsFetching
            && options.Clock.GetElapsedTime(each.LastFetchAt, now) < options.SilenceLimit);
        int records = (int)Math.Clamp(Math.Min(shortfall, total / Math.Max(1, backlogs)), 1, int.MaxValue);
        foreach (ShareSession session in _sessions.Values.OrderBy(each => each.LastFetchAt))
        {
            session.Claim(now);
            bool needsTurn = takesTurns && session.HasBacklog;
            bool fetches = shortfall > 0 && session.CanFetch(now) && (!needsTurn || turns-- > 0);
            if (fetches || state.IsClosed || now >= state.AcknowledgeAt)
                session.SendAcknowledgements(now);
            if (fetches)
                session.Fetch(records, needsTurn ? TimeSpan.Zero : state.Settings.MaxWait, now);
            else if (total == 0 || state.IsClosed)
                session.InterruptPoll(now);
        }

        if (!_sessions.Values.Any(session => session.HasUnsent))
            state.AcknowledgeAt = null;
    }
}
