using System.Runtime.InteropServices;
using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// The single-threaded owner of some of a broker's groups, which share its mailbox. A round takes all queued events,
/// steps the affected groups, and sends their messages in one frame per peer. Members of any type that are marked OWNER
/// run only within a round; those marked TICKER run on the host's timer.
/// </summary>
internal sealed class OwnerLoop : IDisposable
{
    /// <summary>After startup, this many replicas start their election timeout per tick.</summary>
    private const int ReleasedPerTick = 256;

    /// <summary>A replica is held for at most this many election timeouts, however long other logs take.</summary>
    private const int MaxHeldTimeouts = 16;

    private const int MinMailboxCapacity = 8;
    private const int MailboxTrimTicks = 100;

    private readonly Lock _gate = new();
    private readonly ILoop _loop;
    private readonly PeerOutbox _outbox;
    private readonly PeerEvents _peerEvents;
    private readonly Action<Exception> _fatal;
    private readonly SortedDictionary<PartitionId, GroupOwner> _groups = [];
    private readonly List<GroupOwner> _ticked = [];
    private readonly List<GroupOwner> _touched = [];
    private readonly Queue<(GroupOwner Group, long Until)> _held = new();
    private readonly Queue<(GroupOwner Group, long Until)> _resting = new();
    private List<ReplicaEvent> _incoming = new(MinMailboxCapacity);
    private List<ReplicaEvent> _taken = new(MinMailboxCapacity);
    private int _ticks;
    private int _largestRound;
    private long _now;
    private volatile bool _failed;

    public OwnerLoop(string name, IScheduler scheduler, OwnerLoopParts parts, Action<Exception> fatal)
    {
        (_outbox, Beats, Elections, Random) = (parts.Outbox, parts.Beats, parts.Elections, parts.Random);
        Linger = new SpareLinger(parts.SpareLinger, parts.Time, Wake);
        RestTicks = parts.RestTicks;
        _peerEvents = new PeerEvents(DeliverToAny, parts.MaxRecovering, Beats.TimeoutTicks);
        _fatal = fatal;
        _loop = scheduler.CreateLoop(name, LoopKind.Pool, Round);
    }

    public PeerOutbox Outbox => _outbox;

    /// <summary>OWNER.</summary>
    public PeerHeartbeats Beats { get; }

    /// <summary>OWNER.</summary>
    public ElectionHistory Elections { get; }

    /// <summary>OWNER.</summary>
    public SpareLinger Linger { get; }

    /// <summary>OWNER. While set, new replicas are held: see <see cref="GroupOwner.IsHeld"/>.</summary>
    public bool IsStarting { get; set; }

    /// <summary>The ticks that the loop has processed. Any thread.</summary>
    public long Now => Volatile.Read(ref _now);

    /// <summary>The ticks from a group's hibernation to <see cref="GroupOwner.Rest"/>.</summary>
    public int RestTicks { get; }

    /// <summary>The number of consecutive ticks that the loop has not processed. TICKER.</summary>
    public int MissedTicks { get; private set; }

    /// <summary>Shared by the cores of its groups. Thread-safe, because disk threads construct those.</summary>
    public Random Random { get; }

    /// <summary>OWNER. A scratch buffer that its groups share, for one read at a time.</summary>
    public LogSlices Slices { get; } = new();

    /// <summary>OWNER. Its groups share it, because each carries out its work before another takes any.</summary>
    public Ready Ready { get; } = new();

    /// <summary>Any thread.</summary>
    public void Post(in ReplicaEvent item)
    {
        lock (_gate)
            _incoming.Add(item);
        _loop.Signal();
    }

    /// <summary>Queues an event without waking the loop. Call <see cref="Wake"/> after the last one.</summary>
    public void PostQuietly(in ReplicaEvent item)
    {
        lock (_gate)
            _incoming.Add(item);
    }

    public void Wake() => _loop.Signal();

    /// <summary>TICKER.</summary>
    public void Tick()
    {
        // Missed ticks collapse into one, so that a stall of this loop does not count as silence of its peers.
        bool missed = Interlocked.Exchange(ref _ticks, 1) != 0;
        MissedTicks = missed ? MissedTicks + 1 : 0;
        _loop.Signal();
    }

    /// <summary>OWNER: from a command.</summary>
    public void Attach(GroupOwner group)
    {
        _groups.Add(group.Id, group);
        group.IsHeld = IsStarting;
        if (group.IsHeld)
            _held.Enqueue((group, _now + (MaxHeldTimeouts * Beats.TimeoutTicks)));
        TickIfNeeded(group);
    }

    /// <summary>OWNER: from a command.</summary>
    public void Detach(GroupOwner group) => _groups.Remove(group.Id);

    public void Dispose()
    {
        _loop.Dispose();
        Linger.Dispose();
    }

    private void Round()
    {
        if (_failed)
            return;

        try
        {
            bool ticked = Interlocked.Exchange(ref _ticks, 0) != 0;
            Take();
            foreach (ref readonly ReplicaEvent item in CollectionsMarshal.AsSpan(_taken))
                Dispatch(item);
            _taken.Clear();
            if (ticked)
                TickAll();
            Settle();
        }
        catch (Exception failure)
        {
            // The failure is not confined to one group, so continuing is unsafe.
            _failed = true;
            _fatal(failure);
        }
    }

    private void Take()
    {
        lock (_gate)
            (_incoming, _taken) = (_taken, _incoming);
        _largestRound = Math.Max(_largestRound, _taken.Count);
    }

    // A failover grows the mailbox to several events for each group.
    private void TrimMailbox()
    {
        lock (_gate)
        {
            int needed = Math.Max(MinMailboxCapacity, Math.Max(_largestRound, _incoming.Count));
            if (Math.Max(_incoming.Capacity, _taken.Capacity) >= 2 * needed)
                _incoming.Capacity = _taken.Capacity = needed;
        }

        _largestRound = 0;
    }

    private void Dispatch(in ReplicaEvent item)
    {
        if (item.Target is { } target)
        {
            _peerEvents.CatchUp(target);
            target.Deliver(item);
            Touch(target);
            return;
        }

        switch (item.Kind)
        {
            case ReplicaEventKind.Beat:
                Heard(item.Peer);
                break;
            case ReplicaEventKind.PeerLost:
                Beats.Lost(item.Peer);
                PeerLost(item.Peer);
                break;
            case ReplicaEventKind.WakeLocally:
                foreach (GroupOwner group in _groups.Values)
                {
                    _peerEvents.CatchUp(group);
                    DeliverToAny(group, item);
                }

                break;
            case ReplicaEventKind.StartupCompleted:
                IsStarting = false;
                break;
            default:
                _peerEvents.Add(item, _groups.Values, Beats.HearsAnyPeer);
                break;
        }
    }

    private void Heard(BrokerId peer)
    {
        bool hasReturned = !Beats.IsHeard(peer);
        Beats.Heard(peer);
        if (hasReturned)
            _peerEvents.Add(ReplicaEvent.PeerReturned(peer), _groups.Values, hearsAnyPeer: true);
    }

    private void PeerLost(BrokerId peer) =>
        _peerEvents.Add(ReplicaEvent.PeerLost(peer), _groups.Values, Beats.HearsAnyPeer);

    // Most hibernating groups are not concerned, and need not be settled.
    private void DeliverToAny(GroupOwner group, ReplicaEvent item)
    {
        group.Deliver(item);
        if (!group.IsAsleep || group.Core.HasReady)
            Touch(group);
    }

    private void TickAll()
    {
        foreach (BrokerId peer in Beats.Tick())
            PeerLost(peer);

        _peerEvents.WakeNext();
        Volatile.Write(ref _now, _now + 1);
        RestDueGroups();
        for (int i = 0; i < ReleasedPerTick && _held.TryPeek(out var next) && (!IsStarting || _now >= next.Until); i++)
        {
            GroupOwner held = _held.Dequeue().Group;
            held.IsHeld = false;
            TickIfNeeded(held);
        }

        int kept = 0;
        foreach (GroupOwner group in CollectionsMarshal.AsSpan(_ticked))
        {
            try
            {
                if (!group.HasFailed && group.Tick())
                    Touch(group);
            }
            catch (Exception failure) when (group.CanIsolate(failure))
            {
                group.Fail(failure);
            }

            group.IsTicked = group.NeedsTicks;
            if (group.IsTicked)
                _ticked[kept++] = group;
            else
                ScheduleRest(group);
        }

        _ticked.RemoveRange(kept, _ticked.Count - kept);
        if (_now % MailboxTrimTicks == 0)
            TrimMailbox();
    }

    private void ScheduleRest(GroupOwner group)
    {
        if (group.IsResting)
            return;

        group.IsResting = true;
        _resting.Enqueue((group, _now + RestTicks));
    }

    private void RestDueGroups()
    {
        while (_resting.TryPeek(out var next) && next.Until <= _now)
        {
            GroupOwner group = _resting.Dequeue().Group;
            group.IsResting = false;
            group.Guard(static (resting, loop) => loop.Rest(resting), this);
        }

        if (_resting.Count == 0 && _now % MailboxTrimTicks == 0)
            _resting.TrimExcess();
    }

    private void Rest(GroupOwner group)
    {
        if (group.Rest())
            ScheduleRest(group);
        if (!group.NeedsTicks)
            return;

        _peerEvents.CatchUp(group);
        TickIfNeeded(group);
    }

    private void TickIfNeeded(GroupOwner group)
    {
        if (group.IsTicked || !group.NeedsTicks || (group.IsHeld && group.AwaitsLeader))
            return;

        group.IsTicked = true;
        _ticked.Add(group);
    }

    private void Touch(GroupOwner group)
    {
        if (group.IsTouched)
            return;

        group.IsTouched = true;
        _touched.Add(group);
    }

    private void Settle()
    {
        foreach (GroupOwner group in _touched)
        {
            group.IsTouched = false;
            group.Guard(static (touched, _) => touched.Settle(), this);
            TickIfNeeded(group);
        }

        _touched.Clear();
        Linger.EndRound();
        _outbox.Send();
    }
}
