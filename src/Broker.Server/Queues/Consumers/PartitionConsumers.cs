using Broker.Metadata;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Broker.Server.Queues.State;
using Broker.Server.Security;

namespace Broker.Server.Queues.Consumers;

/// <summary>
/// The consumers of one share-partition in one term, of every protocol, and which of them may acquire records. A
/// consumer waits while one with a higher priority can take them. If a replicated partition is reserved for a sole
/// consumer, no other may acquire, and that one may once all partitions have confirmed it. Thread-safe: its lock is
/// taken before that of the share-partition.
/// </summary>
/// <param name="inherited">The sole consumer of the previous term.</param>
internal sealed class PartitionConsumers(SharePartition share, SoleConsumer? inherited, IClusterView cluster)
{
    /// <summary>After this long without a request, a consumer has stopped polling.</summary>
    public const int IdleMs = 10_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Presence> _present = [];
    private readonly List<Presence> _acquiring = [];
    private SoleConsumer? _sole = inherited;

    // Rises whenever the sole consumer is replaced, so that an overtaken claim cannot be confirmed.
    private long _version;
    private bool _isConfirmed;

    // The sole consumer is from an earlier term, and has not contacted this leader.
    private bool _isInherited = inherited is { IsAwaited: true };

    // The sole consumer has records of an earlier term, and has acknowledged nothing in this one.
    private bool _isWorking;

    // The partition may have been added while the others had an exclusive consumer.
    private bool _isUnchecked;
    private int _topicPartitions;
    private long _lastAnonymous = -IdleMs;
    private long _sweptAt;
    private long _arrivals;
    private bool _hasPriorities;

    public bool IsReserved => Volatile.Read(ref _sole) is not null;

    /// <summary>Whether no consumer's turn depends on the requests of another.</summary>
    public bool AreAlike => !IsReserved && !Volatile.Read(ref _hasPriorities)
        && share.Config is { IsDeclared: false, HasSingleActiveConsumer: false };

    public bool MayHaveExclusive
    {
        get
        {
            lock (_gate)
                return _isUnchecked || _sole is { IsExclusive: true };
        }
    }

    /// <summary>In a declared queue: how many more records the consumers are about to take.</summary>
    public long Credit
    {
        get
        {
            QueueRules config = share.Config;
            lock (_gate)
            {
                return !config.IsDeclared ? 0 : _present.Values.Sum(each => IsReady(each)
                    && (!config.HasSingleActiveConsumer || (_sole?.Member ?? each.Member) == each.Member)
                    && !(config.HasSingleActiveConsumer && IsOutranked(each)) ? each.Credit : 0L);
            }
        }
    }

    /// <summary>The connected consumers, and the named ones that are polling.</summary>
    public int Count()
    {
        lock (_gate)
        {
            return _present.Values.Count(each => !each.IsRefused && (each.Identity.Lifetime == ConsumerLifetime.Session
                || (each.Identity.Lifetime == ConsumerLifetime.Named && IsPolling(each))));
        }
    }

    /// <summary>Registers a fetch, until <see cref="Exit"/>.</summary>
    public Presence Enter(string member, ConsumerIdentity identity, in CallContext call)
    {
        lock (_gate)
        {
            Sweep();
            if (_sole is { IsExclusive: true } && _sole.Member == member && IsSoleGone())
            {
                // Ordinary consumers may have taken other partitions meanwhile.
                Store(null);
                _isUnchecked = true;
            }

            if (!_present.TryGetValue(member, out Presence? presence) || presence.Identity != identity)
            {
                _present[member] = presence = new(member, identity, call.ClientId, call.Address, ++_arrivals);
                presence.ReadyUntil = share.Uptime + QueueRules.CreditGraceMs;
                if (identity.Priority != 0 && !_hasPriorities)
                {
                    _hasPriorities = true;
                    share.InterruptWatches();
                }
            }

            presence.Fetches++;
            if (identity.Lifetime == ConsumerLifetime.Session)
                share.SetConsumed(true);
            _isInherited &= _sole?.Member != member;
            return presence;
        }
    }

    /// <summary>For a local store, which needs no reservation. False if this or another one is exclusive.</summary>
    public bool TryJoin(string member, ConsumerIdentity identity, in CallContext call)
    {
        lock (_gate)
        {
            if (_present.ContainsKey(member))
                return true;
            if (_present.Values.Any(each =>
                !each.Identity.IsPassive && (identity.IsExclusive || each.Identity.IsExclusive)))
            {
                return false;
            }

            Exit(Enter(member, identity, call));
            return true;
        }
    }

    /// <summary>Notes how many records a consumer can take, at the start and at the end of its fetch.</summary>
    /// <param name="fetch">Woken when the consumer may no longer be outranked. Null at the end.</param>
    public void SetCredit(Presence presence, int credit, PartitionWaiter? fetch)
    {
        lock (_gate)
        {
            (presence.Credit, presence.Fetch) = (credit, fetch);
            presence.ReadyUntil = credit == 0 ? 0 : share.Uptime + QueueRules.CreditGraceMs;
            if (_hasPriorities && credit == 0 && fetch is null)
                WakeBelow(presence.Identity.Priority);
        }
    }

    public void Exit(Presence presence)
    {
        lock (_gate)
        {
            presence.SeenAt = share.Uptime;
            if (--presence.Fetches > 0 || presence.Identity.Lifetime != ConsumerLifetime.Request)
                return;
            _present.Remove(presence.Member);
            _lastAnonymous = presence.IsRefused || presence.Identity.IsPassive ? _lastAnonymous : presence.SeenAt;
        }
    }

    /// <summary>Notes an acknowledgement, after which the member has time to fetch again.</summary>
    public void Touch(string member)
    {
        lock (_gate)
        {
            if (_present.TryGetValue(member, out Presence? presence))
                presence.SeenAt = share.Uptime;
            _isWorking &= _sole?.Member != member;
        }
    }

    /// <summary>Notes that a session which the previous leader knew is alive.</summary>
    /// <param name="isWorking">It has records, even if a crash has ended their locks, which had no expiry.</param>
    public void Reclaim(string member, bool isWorking)
    {
        lock (_gate)
            _isWorking = _sole?.Member == member ? isWorking : _isWorking;
    }

    /// <returns>Whether the member was a consumer.</returns>
    public bool Leave(string member)
    {
        lock (_gate)
        {
            _present.Remove(member, out Presence? presence);
            presence?.HasLeft = true;
            share.SetConsumed(_present.Values.Any(static each => each.Identity.Lifetime == ConsumerLifetime.Session));

            // The reservation stays, because the consumer may have lost only its connection to this broker.
            if (_sole?.Member == member)
                Store(_sole with { IsAwaited = false });
            if (_hasPriorities || (presence is not null && !share.IsReplicated))
                WakeBelow(long.MaxValue);
            return presence is not null;
        }
    }

    public void RequireCheck()
    {
        lock (_gate)
            _isUnchecked = true;
    }

    /// <summary>Whether the consumer may acquire records without consulting the other partitions.</summary>
    /// <param name="begins">If so, it counts as holding locks until <see cref="EndAcquisition"/>.</param>
    public bool Admits(Presence presence, bool begins)
    {
        bool needsSole = share.IsReplicated && (presence.Identity.IsExclusive || share.Config.HasSingleActiveConsumer);
        lock (_gate)
        {
            if (IsOutranked(presence) || (presence.HasLeft && !share.IsReplicated))
                return false;
            if (!needsSole && _sole is { IsExclusive: false })
                Store(null);
            bool isAdmitted = _sole is null ? !needsSole && !_isUnchecked
                : _isConfirmed && _sole.Member == presence.Member && !presence.HasLeft
                    && _sole.IsExclusive == presence.Identity.IsExclusive;
            if (!isAdmitted)
                return false;

            if (_sole is { IsAwaited: false } && presence.Identity.Lifetime != ConsumerLifetime.Request)
                Store(_sole with { IsAwaited = true });
            if (begins)
                _acquiring.Add(presence);
            presence.IsRefused = false;
            return true;
        }
    }

    /// <summary>Whether another consumer gets the records first. One with a selector outranks none.</summary>
    public bool IsOutranked(Presence presence)
    {
        if (presence.Identity is { IsPassive: true } or { IsExclusive: true }
            || (!Volatile.Read(ref _hasPriorities) && share.IsReplicated))
        {
            return false;
        }

        bool isSingle = share.Config.HasSingleActiveConsumer;
        lock (_gate)
        {
            return (_hasPriorities || isSingle) && _present.Values.Any(other => other != presence && !other.IsRefused
                && (isSingle ? Precedes(other, presence) : IsReady(other) && other.Rank > presence.Rank));
        }
    }

    public void EndAcquisition(Presence presence)
    {
        lock (_gate)
            _acquiring.Remove(presence);
    }

    /// <param name="candidate">The member that is not counted as a rival.</param>
    public PartitionView View(string candidate)
    {
        lock (_gate)
        {
            using (share.Enter(out DeliveryMachine? machine))
            {
                Presence? sole = _sole is null ? null : _present.GetValueOrDefault(_sole.Member);
                bool hasRivals = IsHeldByOthers(machine, candidate) || share.Uptime - _lastAnonymous < IdleMs
                    || _present.Values.Any(each => each.Member != candidate && IsRival(each));
                return new(_sole?.Member, StateOf(sole, machine), _topicPartitions)
                {
                    IsExclusive = _sole is { IsExclusive: true },
                    IsConfirmed = _isConfirmed,
                    HasRivals = hasRivals,
                    ClientId = sole?.ClientId,
                    Host = sole?.Host,
                };
            }
        }
    }

    /// <summary>Stops all other members from acquiring, unless the sole consumer has changed since a view.</summary>
    /// <param name="expected">The member in that view.</param>
    /// <param name="topicPartitions">How many partitions the caller reserves.</param>
    /// <returns>The version for <see cref="Confirm"/>; null if it failed, or other members still have locks.</returns>
    public long? Reserve(SoleConsumer claim, string? expected, int topicPartitions)
    {
        lock (_gate)
        {
            _topicPartitions = Math.Max(_topicPartitions, topicPartitions);
            if (topicPartitions < _topicPartitions || (_sole?.Member != claim.Member && _sole?.Member != expected))
                return null;
            Store(claim);
            _present.GetValueOrDefault(claim.Member)?.IsRefused = false;
            _isUnchecked = false;
            using (share.Enter(out DeliveryMachine? machine))
                return IsHeldByOthers(machine, claim.Member) ? null : _version;
        }
    }

    /// <summary>All partitions have been reserved since this one returned the version.</summary>
    public void Confirm(long version)
    {
        lock (_gate)
            _isConfirmed |= version == _version;
    }

    /// <summary>Ends the reservation of an exclusive consumer that is gone, if it is still the expected one.</summary>
    public void Open(string? expected)
    {
        lock (_gate)
        {
            _isUnchecked = false;
            if (_sole is { IsExclusive: true } && _sole.Member == expected)
                Store(null);
        }
    }

    /// <summary>Whether the consumer has locks, or with <paramref name="byOthers"/> whether any other has.</summary>
    private static bool IsLocked(LockTable locks, string consumer, bool byOthers)
    {
        if (!NamedHolders.IsNamed(consumer))
            return byOthers ? locks.Holders > (locks.HeldBy(consumer) > 0 ? 1 : 0) : locks.HeldBy(consumer) > 0;
        foreach (OffsetRun<RecordLock> run in locks.Runs)
        {
            if (run.Value.Member.StartsWith(consumer, StringComparison.Ordinal) != byOthers)
                return true;
        }

        return false;
    }

    private bool IsHeldByOthers(DeliveryMachine? machine, string member) =>
        _acquiring.Exists(each => each.Member != member)
        || (machine is not null && IsLocked(machine.Locks, member, byOthers: true));

    private bool IsReady(Presence presence) =>
        !presence.Identity.IsPassive
        && (presence.Fetch is null ? share.Uptime < presence.ReadyUntil : presence.Credit > 0);

    /// <summary>
    /// Of single active consumers, the highest priority is active. A replicated partition's reservation decides among
    /// equals, and lets the previous one finish. In a local store, the order of arrival and the locks do that.
    /// </summary>
    private bool Precedes(Presence other, Presence presence)
    {
        if (other.Identity.Lifetime != ConsumerLifetime.Session)
            return false;
        if (share.IsReplicated || other.Rank > presence.Rank)
            return other.Rank > presence.Rank;
        using (share.Enter(out DeliveryMachine? machine))
        {
            return (other.Rank == presence.Rank && other.Arrival < presence.Arrival)
                || machine?.Locks.HeldBy(other.Member) > 0;
        }
    }

    private void WakeBelow(long priority)
    {
        foreach (Presence each in _present.Values.Where(each => each.Rank < priority))
            each.Fetch?.Wake();
    }

    private bool IsSoleGone()
    {
        using (share.Enter(out DeliveryMachine? machine))
            return StateOf(_present.GetValueOrDefault(_sole!.Member), machine) == SoleState.Gone;
    }

    private bool IsPolling(Presence presence) => presence.Fetches > 0 || share.Uptime - presence.SeenAt < IdleMs;

    private bool IsRival(Presence presence) => presence is { IsRefused: false, Identity.IsExclusive: false }
        && (presence.Identity.Lifetime == ConsumerLifetime.Session || IsPolling(presence));

    private SoleState StateOf(Presence? sole, DeliveryMachine? machine)
    {
        if (_sole is null)
            return SoleState.Gone;
        if (machine is not null && (IsLocked(machine.Locks, _sole.Member, byOthers: false) || machine.Ledger.Held > 0))
            return SoleState.Holding;
        if (_isWorking || (sole is { IsRefused: false } && !IsOutranked(sole)
            && (IsPolling(sole) || sole.Identity is { IsExclusive: true, Lifetime: ConsumerLifetime.Session })))
        {
            return SoleState.Live;
        }

        // It may be working on records of the previous leader, whose locks would have lasted this long.
        return _isInherited && share.Uptime < share.Config.LockDuration.TotalMilliseconds
            && !SessionHolders.HasEnded(_sole.Member, cluster)
            ? SoleState.Awaited
            : SoleState.Gone;
    }

    private void Store(SoleConsumer? sole)
    {
        if (sole?.Member != _sole?.Member)
            (_version, _isConfirmed) = (_version + 1, false);
        if (sole?.Member != _sole?.Member || sole is not { IsAwaited: true })
            (_isInherited, _isWorking) = (false, false);
        Volatile.Write(ref _sole, sole);
        share.SetSoleConsumer(sole);
        _ = share.Flush();
    }

    private void Sweep()
    {
        if (share.Uptime - _sweptAt < IdleMs)
            return;
        _sweptAt = share.Uptime;
        foreach (Presence presence in _present.Values)
        {
            if (presence.Identity.Lifetime == ConsumerLifetime.Named && !IsPolling(presence)
                && presence.Member != _sole?.Member)
            {
                _present.Remove(presence.Member);
            }
        }
    }

    /// <summary>One member in one partition. Only its owner changes it, apart from <see cref="IsRefused"/>.</summary>
    public sealed class Presence(string member, ConsumerIdentity identity, string clientId, string host, long arrival)
    {
        public string Member => member;

        public ConsumerIdentity Identity => identity;

        public string ClientId => clientId;

        public string Host => host;

        public long Arrival => arrival;

        public int Rank => identity.Priority;

        /// <summary>What its current fetch requests, or what its last one left unused.</summary>
        public int Credit { get; set; }

        public PartitionWaiter? Fetch { get; set; }

        /// <summary>Between fetches, the uptime until which its next one is expected.</summary>
        public long ReadyUntil { get; set; }

        /// <summary>The fetches in progress.</summary>
        public int Fetches { get; set; }

        /// <summary>The share-partition's uptime at its last request.</summary>
        public long SeenAt { get; set; }

        public bool HasLeft { get; set; }

        /// <summary>An exclusive consumer keeps it out, so it does not keep the next one out.</summary>
        public bool IsRefused
        {
            get => Volatile.Read(ref field);
            set => Volatile.Write(ref field, value);
        }
    }
}
