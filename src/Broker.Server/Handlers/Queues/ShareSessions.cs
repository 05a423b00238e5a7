using Broker.Model;
using Broker.Protocol;
using Broker.Server.Budgets;
using Broker.Server.Handlers.Departing;
using Broker.Server.Queues.Services;
using Broker.Server.Security;

namespace Broker.Server.Handlers.Queues;

/// <summary>
/// The share sessions on this broker. A session remembers the partitions that a member fetches, and releases the
/// member's records when it is closed, the connection that opened it ends, or its access is revoked. At a limit, an
/// owner (see <c>FairShare</c>) that uses over half of it can have a session evicted. Thread-safe.
/// </summary>
/// <param name="maxPartitions">Across all sessions.</param>
internal sealed class ShareSessions(
    QueueService queues, ControlledShutdown shutdown, Func<int> maxSessions, long maxPartitions)
{
    public const int InitialEpoch = 0;
    public const int FinalEpoch = -1;

    private const int MaxMemberIdLength = 36;

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Group, string Member), Session> _sessions = [];
    private long _partitions;

    /// <summary>Authorizes a request, and opens or advances its session.</summary>
    /// <param name="session">Null on an error.</param>
    public (ErrorCode, string?) Use(in CallContext call, string? group, string? member, int epoch, out Session? session)
    {
        session = null;
        if (Check(call, group, member) is { } refusal)
            return refusal;

        Session? evicted = null, known;
        lock (_gate)
        {
            known = _sessions.GetValueOrDefault((group!, member!));
            if (epoch != InitialEpoch)
            {
                if (known is null || known.Caller.Principal != call.Principal)
                    return (ErrorCode.ShareSessionNotFound, null);
                if (epoch != FinalEpoch && epoch != known.Epoch)
                    return (ErrorCode.InvalidShareSessionEpoch, $"The next epoch of the session is {known.Epoch}.");
                known.Epoch = known.Epoch == int.MaxValue ? 1 : known.Epoch + 1;
                known.Caller = call;
                session = known;
                return default;
            }

            if (known is null && _sessions.Count >= maxSessions()
                && (evicted = Evict(group!, call, static _ => 1, maxSessions(), growth: 1)) is null)
            {
                return (ErrorCode.ShareSessionLimitReached, "Raise group.share.max.share.sessions, or add brokers.");
            }

            // A member that replaces its session keeps its locks.
            if (known is not null)
                Remove(known);
            session = new Session((group!, member!), call, known?.Delivered ?? [])
            {
                Quiet = queues.NewQuietShares(member!),
            };
            WatchAccess(session);
            _sessions[session.Key] = session;
        }

        known?.Quiet.Close();
        if (evicted is not null)
            Release(evicted);
        session.Disconnect = call.Cancellation.UnsafeRegister(opened => OnDisconnect((Session)opened!), session);
        return default;
    }

    public (ErrorCode, string?)? Check(in CallContext call, string? group, string? member) =>
        queues.Check(call, group) ?? (member is { Length: > 0 and <= MaxMemberIdLength }
            ? null
            : (ErrorCode.InvalidRequest, $"The member id must have 1 to {MaxMemberIdLength} characters."));

    /// <summary>Returns the partitions to fetch, or null after closing a session that grew too large.</summary>
    public PartitionId[]? Update(Session session, IEnumerable<PartitionId> added, IEnumerable<PartitionId> forgotten)
    {
        List<Session>? evicted = null;
        PartitionId[]? partitions;
        lock (_gate)
        {
            if (!IsOpen(session))
                return [];
            _partitions -= session.Partitions.Count;
            int changes = added.Count(session.Partitions.Add) + forgotten.Count(session.Partitions.Remove);
            _partitions += session.Partitions.Count;
            if (changes > 0)
                session.Listed = [.. session.Partitions];
            while (_partitions > maxPartitions
                && Evict(session.Key.Group, session.Caller, static each => each.Partitions.Count, maxPartitions, 0)
                    is { } other)
            {
                (evicted ??= []).Add(other);
            }

            partitions = _partitions <= maxPartitions ? session.Listed : null;
        }

        evicted?.ForEach(Release);
        if (partitions is null)
            Close(session);
        return partitions;
    }

    /// <summary>Notes where the member fetched. Returns false, and releases its records, if it has left.</summary>
    public bool Delivered(Session session, ShareRound round)
    {
        PartitionId[] partitions = [.. round.Parts.Where(static part => part is { Fetches: true, Share: not null })
            .Select(part => new PartitionId(part.Wanted.Id, part.Index))];
        lock (_gate)
        {
            if (_sessions.TryGetValue(session.Key, out Session? current))
            {
                current.Delivered.UnionWith(partitions);
                return true;
            }
        }

        if (!AwaitsTransfer(session))
            queues.Release(round.Group, round.Member, partitions);
        return false;
    }

    public void Close(Session session) => Close(session, releases: true);

    /// <summary>A stopping broker may have caused the disconnect, and is about to transfer the locks.</summary>
    private bool AwaitsTransfer(Session session) => session.MovesLocks && shutdown.IsInProgress;

    private void WatchAccess(Session session) => session.AccessWatch = queues.WatchAccess(session.Caller, () =>
    {
        (CallContext Caller, PartitionId[] Partitions) held;
        lock (_gate)
            held = (session.Caller, IsOpen(session) ? [.. session.Delivered] : []);
        queues.ReleaseRevoked(held.Caller, session.Key.Group, session.Key.Member, held.Partitions);
    });

    private void OnDisconnect(Session session) => Close(session, releases: !AwaitsTransfer(session));

    private void Close(Session session, bool releases)
    {
        lock (_gate)
        {
            if (!IsOpen(session))
                return;
            Remove(session);
        }

        if (releases)
            Release(session);
        else
            session.Quiet.Close();
    }

    private void Release(Session session)
    {
        session.Quiet.Close();
        queues.Release(session.Key.Group, session.Key.Member, session.Delivered);
    }

    /// <summary>Owners are the names of groups and, for a user with many groups, principals.</summary>
    private Session? Evict(string group, in CallContext call, Func<Session, int> sizeOf, long limit, int growth) =>
        EvictLargest(FairShare.OwnerOf(group), static each => each.Owner, sizeOf, limit, growth)
        ?? EvictLargest(call.Principal.Name, static each => each.Caller.Principal.Name, sizeOf, limit, growth);

    /// <summary>
    /// Evicts a session of the largest owner, if that owner uses over twice as much as the growing one. An owner with
    /// at most half of the limit is exempt, or a client that keeps inventing group names could evict nearly all other
    /// sessions.
    /// </summary>
    private Session? EvictLargest(
        string owner, Func<Session, string> ownerOf, Func<Session, int> sizeOf, long limit, int growth)
    {
        ILookup<string, Session> byOwner = _sessions.Values.ToLookup(ownerOf);
        IGrouping<string, Session> largest = byOwner.MaxBy(sessions => sessions.Sum(sizeOf))!;
        if (largest.Sum(sizeOf) <= Math.Max(limit / 2, 2L * (byOwner[owner].Sum(sizeOf) + growth)))
            return null;

        Session evicted = largest.MaxBy(sizeOf)!;
        Remove(evicted);
        return evicted;
    }

    private bool IsOpen(Session session) => _sessions.GetValueOrDefault(session.Key) == session;

    private void Remove(Session session)
    {
        _sessions.Remove(session.Key);
        _partitions -= session.Partitions.Count;
        session.Disconnect.Unregister();
        session.AccessWatch?.Dispose();
    }

    public sealed class Session((string, string) key, CallContext caller, HashSet<PartitionId> delivered)
    {
        public (string Group, string Member) Key => key;

        public string Owner => field ??= FairShare.OwnerOf(Key.Group);

        /// <summary>That of the latest request: a client's roles can change when it re-authenticates.</summary>
        public CallContext Caller { get; set; } = caller;

        public IDisposable? AccessWatch { get; set; }

        /// <summary>Whether the member claims its locks from the next leader.</summary>
        public bool MovesLocks { get; set; }

        public SortedSet<PartitionId> Partitions { get; } = [];

        /// <summary>A copy of <see cref="Partitions"/>, which is replaced only when they change.</summary>
        public PartitionId[] Listed { get; set; } = [];

        public required QuietShares Quiet { get; init; }

        /// <summary>The partitions in which the member is a consumer, including forgotten ones.</summary>
        public HashSet<PartitionId> Delivered => delivered;

        /// <summary>The epoch of the next request.</summary>
        public int Epoch { get; set; } = 1;

        public CancellationTokenRegistration Disconnect { get; set; }
    }
}
