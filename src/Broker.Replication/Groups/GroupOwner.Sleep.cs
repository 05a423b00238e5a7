using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

// A caught-up group hibernates (docs/design/runtime.md). The core arranges that with its peers. This part
// adds what the core cannot know: whether the surrounding components have work, and when the replica stops.
internal sealed partial class GroupOwner
{
    /// <summary>The loop's tick at the last write or linearizable read.</summary>
    private long _usedAt = long.MinValue / 2;

    /// <summary>Whether the last message to the leader reported a full disk. Only another one corrects that.</summary>
    private bool _isReportedFull;

    /// <summary>Whether the owner loop ticks this group. Set by that loop.</summary>
    public bool IsTicked { get; set; }

    /// <summary>Whether a call of <see cref="Rest"/> is scheduled. Set by the owner loop.</summary>
    public bool IsResting { get; set; }

    /// <summary>
    /// Whether the replica gets no ticks while it waits for its first leader. A pre-vote would wake its whole group.
    /// Set by the owner loop.
    /// </summary>
    public bool IsHeld { get; set; }

    public bool IsAsleep => _core.IsAsleep;

    /// <summary>Whether the group is awake, or was used so recently that clients may wait for it. Any thread.</summary>
    public bool IsActive => !IsAsleep || Loop.Now - Volatile.Read(ref _usedAt) < Loop.RestTicks;

    public bool NeedsTicks => !_stopped && !_core.IsAsleep;

    public bool AwaitsLeader =>
        _core is { Role: RaftRole.Follower, Configuration.AllVoters.Length: > 1 } && _core.Leader == BrokerId.None;

    /// <summary>Whether an election is pending, or the leader is still probing a follower that is online.</summary>
    public bool IsRecovering => NeedsTicks
        && (_core.Role == RaftRole.Leader ? !_core.IsLeaderReady || IsProbing() : !Loop.Beats.IsHeard(_core.Leader));

    /// <summary>Whether nothing here depends on the group's own heartbeats, or on the flags that they carry.</summary>
    private bool IsIdle => !_isDamaged && !LostState.IsLost && !_room.IsFull && !_sender.HasRefused
        && !_proposals.HasWaiting && _proposals.Pending.IsEmpty && !_avoidance.IsLeaving
        && _reads.IsEmpty && _transfers.IsEmpty && !(_isReportedFull && _core.Role == RaftRole.Follower);

    /// <summary>Wakes the group if its hibernation depends on a peer that is disconnected or silent.</summary>
    public void PeerLost(BrokerId peer) => _core.PeerLost(peer, Loop.Beats.AbsenceOf);

    /// <summary>
    /// Does what a hibernating group postpones, so that a write every second does not repeat it. Returns whether the
    /// loop must call it again later.
    /// </summary>
    public bool Rest()
    {
        if (_stopped)
            return false;

        RecordCommit();
        if (_checkpoints.NeedsTicks)
            _core.WakeLocally();
        if (IsActive)
            return IsAsleep;

        _core.TrimExcess();
        Log.TrimExcess();
        return _checkpoints.HasDeadline;
    }

    /// <summary>
    /// Ticks from an event of a follower until now. The core's clock stops during hibernation, so for an offline
    /// follower this is at least the absence of its broker.
    /// </summary>
    public long TicksSince(long tick, in ReplicaProgress follower) =>
        Math.Max(_core.Now - tick, IsOffline(follower) ? Loop.Beats.AbsenceOf(follower.Peer) : 0);

    private bool IsOffline(in ReplicaProgress follower) =>
        _core.Now - follower.HeardAt > _context.Options.Raft.ElectionTicks && !Loop.Beats.IsHeard(follower.Peer);

    private void MarkUsed() => Volatile.Write(ref _usedAt, Loop.Now);

    private void TrySleep() =>
        _core.TrySleep(IsIdle, _checkpoints.NeedsTicks || (_core.Role == RaftRole.Leader && !IsInSyncSetSettled()));

    /// <summary>An event can leave work for a component without any input to the core.</summary>
    private void WakeIfBusy()
    {
        if (IsAsleep && (!IsIdle || _checkpoints.NeedsTicks))
            _core.WakeLocally();
    }

    private bool IsProbing()
    {
        foreach (BrokerId voter in _core.Configuration.AllVoters)
        {
            if (_core.Progress(voter) is { State: ProgressState.Probe } && Loop.Beats.IsHeard(voter))
                return true;
        }

        return false;
    }

    /// <summary>The set cannot change during hibernation, so it must hold exactly the online voters.</summary>
    private bool IsInSyncSetSettled()
    {
        foreach (BrokerId voter in _core.Configuration.AllVoters)
        {
            if (voter != _context.Self && Loop.Beats.IsHeard(voter) != _inSync.Brokers.Contains(voter))
                return false;
        }

        return true;
    }

    /// <summary>Stops the core, and wakes the peers whose hibernation depends on this replica.</summary>
    private void EndCore()
    {
        _core.End();
        _core.TakeReady(_ready);
        foreach (RaftMessage message in _ready.Messages)
        {
            if (message.Kind == MessageKind.Wake)
                Loop.Outbox.Add(Id, message, _room.IsFull);
        }
    }
}
