using Broker.Model;
using Broker.Protocol;
using Broker.Server.Security;
using Broker.Server.Timing;

namespace Broker.Server.Queues.Services;

/// <summary>
/// The partitions of a share session that its fetches skip, because they are drained. Each is watched, and joins the
/// fetch in progress or the next one when it changes. One round at a time owns this, from <see cref="TryBegin"/> to
/// <see cref="End"/>. Thread-safe: no share-partition is called under its lock.
/// </summary>
internal sealed class QuietShares(string member, Deadlines deadlines)
{
    /// <summary>A smaller session gains too little.</summary>
    public const int MinPartitions = 8;

    private readonly Lock _gate = new();
    private readonly List<Watch> _woken = [];
    private volatile ShareRound? _owner;
    private volatile bool _isCompeting;
    private long _fetchedAt;
    private bool _isClosed;

    // Only the owner uses these.
    private readonly Dictionary<PartitionId, Watch> _watches = [];
    private readonly List<PartitionId> _active = [];
    private Conditions _conditions;

    private string Member => member;

    /// <summary>Returns the partitions to fetch; or null if another round is in progress, and all must be.</summary>
    /// <param name="round">Has the partitions that the request lists, which are fetched too.</param>
    public List<PartitionId>? TryBegin(ShareRound round, in Conditions conditions)
    {
        lock (_gate)
        {
            if (_owner is not null || _isClosed)
                return null;
            _owner = round;
        }

        _isCompeting = true;
        List<PartitionId> active = [.. _active];
        _active.Clear();
        if (conditions != _conditions || !ReferenceEquals(conditions.Login, _conditions.Login))
        {
            _conditions = conditions;
            StopAll();
            return [.. conditions.Partitions];
        }

        active.AddRange(round.Parts.Select(IdOf).Where(Stop));
        return active;
    }

    /// <summary>Returns the partitions that the owner must now add to its round; all after a change of ACLs.</summary>
    public PartitionId[] TakeChanged(object? acls)
    {
        if (ReferenceEquals(acls, _conditions.Acls))
            return TakeWoken();
        _conditions = _conditions with { Acls = acls };
        return StopAll();
    }

    /// <summary>Gives up the owner's fair shares, and wakes the fetches that have left records for it.</summary>
    public void StopCompeting()
    {
        _isCompeting = false;
        _active.AddRange(TakeWoken());
    }

    /// <summary>Starts to watch the round's drained partitions.</summary>
    public void End(ShareRound round)
    {
        _isCompeting = false;

        // A round needs one share-partition to wait in, and to take its config from.
        bool hasActive = round.Parts.Exists(static part => part.Delivery.Acquisition.Count > 0);
        foreach (SharePart part in round.Parts.Where(static part => part.Fetches))
        {
            if (!(hasActive && TryWatch(part)))
                _active.Add(IdOf(part));
            hasActive |= part.Share is not null;
        }

        if (!hasActive)
            _conditions = default;
        _active.AddRange(TakeWoken());
        Volatile.Write(ref _fetchedAt, deadlines.Now);
        Disown();
    }

    /// <summary>Ends the watches for a round that cannot skip partitions, unless another is in progress.</summary>
    public void Reset(ShareRound round)
    {
        lock (_gate)
        {
            if (_owner is not null || _isClosed || _watches.Count == 0)
                return;
            _owner = round;
        }

        _conditions = default;
        StopAll();
        Disown();
    }

    /// <summary>Ends the watches, at the latest when the round in progress ends.</summary>
    public void Close()
    {
        lock (_gate)
        {
            bool isDeferred = _isClosed || _owner is not null;
            _isClosed = true;
            if (isDeferred)
                return;
        }

        StopAll();
    }

    private static PartitionId IdOf(SharePart part) => new(part.Wanted.Id, part.Index);

    private void Disown()
    {
        lock (_gate)
        {
            _owner = null;
            if (!_isClosed)
                return;
        }

        StopAll();
    }

    private bool TryWatch(SharePart part)
    {
        if (part is not { Share: { } share, IsAdmitted: true, Error: ErrorCode.None }
            || part.Delivery.Acquisition.Count > 0 || !share.Consumers.AreAlike)
        {
            return false;
        }

        var watch = new Watch(this, share);
        return share.TryWatch(watch) && _watches.TryAdd(IdOf(part), watch);
    }

    private PartitionId[] TakeWoken()
    {
        Watch[] woken;
        lock (_gate)
        {
            if (_woken.Count == 0)
                return [];
            woken = [.. _woken];
            _woken.Clear();
        }

        return [.. woken.Select(static each => each.Share.Store.Id).Where(Stop)];
    }

    private bool Stop(PartitionId id)
    {
        if (_watches.Remove(id, out Watch? watch))
            watch.Share.Unwatch(watch);
        return watch is not null;
    }

    private PartitionId[] StopAll()
    {
        PartitionId[] all = [.. _watches.Keys];
        Array.ForEach(all, id => Stop(id));
        lock (_gate)
            _woken.Clear();
        return all;
    }

    private void OnWoken(Watch watch)
    {
        ShareRound? owner;
        lock (_gate)
        {
            if (watch.IsWoken)
                return;
            watch.IsWoken = true;
            _woken.Add(watch);
            owner = _owner;
        }

        owner?.Wait.Wake();
    }

    /// <summary>All partitions are fetched again when one of these changes.</summary>
    /// <param name="Partitions">Those of the session; the same instance until they change.</param>
    /// <param name="Metadata">The index of the metadata image.</param>
    /// <param name="Acls">The authorizer's version.</param>
    /// <param name="Login">Compared by reference, because its roles can change when a client re-authenticates.</param>
    public readonly record struct Conditions(PartitionId[] Partitions, long Metadata, object? Acls, Principal Login);

    private sealed class Watch(QuietShares session, SharePartition share) : QuietWatch
    {
        public SharePartition Share => share;

        public bool IsWoken { get; set; }

        public override string Member => session.Member;

        public override bool IsFetching => session._owner is not null;

        public override bool IsCompeting => session._isCompeting;

        public override long FetchedAt => Volatile.Read(ref session._fetchedAt);

        public override void Wake() => session.OnWoken(this);
    }
}
