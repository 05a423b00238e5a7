using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

// An idle group hibernates (docs/decisions/0008-hibernation.md). The core agrees on that with its peers. This part adds
// what the core cannot know: whether the surrounding components still need ticks, and when the replica stops.
internal sealed partial class GroupOwner
{
    /// <summary>Whether the owner loop ticks this group. Set by that loop.</summary>
    public bool IsTicked { get; set; }

    /// <summary>
    /// Whether the replica gets no ticks while it waits for its first leader. A pre-vote would wake its whole group.
    /// Set by the owner loop.
    /// </summary>
    public bool IsHeld { get; set; }

    public bool IsAsleep => _core.IsAsleep;

    public bool NeedsTicks => !_stopped && !_core.IsAsleep;

    public bool AwaitsLeader =>
        _core is { Role: RaftRole.Follower, Configuration.AllVoters.Length: > 1 } && _core.Leader == BrokerId.None;

    private bool IsIdle => !_isDamaged && !LostState.IsLost && !_room.IsFull && !_sender.HasRefused
        && _checkpoints.CanWait && !_proposals.HasWaiting && _proposals.Pending.IsEmpty && !_avoidance.IsLeaving
        && _reads.IsEmpty && _transfers.IsEmpty
        && (_core.Role == RaftRole.Leader ? IsInSyncSetSettled() : Loop.Beats.IsHeard(_core.Leader));

    /// <summary>Wakes the group if its hibernation depends on a peer that is disconnected or silent.</summary>
    public void PeerLost(BrokerId peer, Func<BrokerId, int> silence) => _core.PeerLost(peer, silence);

    /// <summary>Wakes the group because broker-wide state that it checks on each tick has changed.</summary>
    public void Rouse() => _core.Rouse();

    /// <summary>
    /// Ticks from an event of a follower until now. The core's clock stops during hibernation, so for an offline
    /// follower this is at least the absence of its broker.
    /// </summary>
    public long TicksSince(long tick, in ReplicaProgress follower) =>
        Math.Max(_core.Now - tick, IsOffline(follower) ? Loop.Beats.AbsenceOf(follower.Peer) : 0);

    private bool IsOffline(in ReplicaProgress follower) =>
        _core.Now - follower.HeardAt > _context.Options.Raft.ElectionTicks && !Loop.Beats.IsHeard(follower.Peer);

    private void TrySleep()
    {
        // A hibernating group gets no ticks, which would otherwise record the commit index.
        if (_core.TrySleep(IsIdle))
            RecordCommit();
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
