using Broker.Model;

namespace Broker.Raft;

// Hibernation (docs/design/runtime.md). Between a leader and a caught-up follower, the heartbeats of their brokers
// replace those of the group. This changes no term, vote or log, so it can affect only liveness.
//
//   1. An idle leader sends each caught-up follower its commit index once more, in a sleep notice. That follower is
//      then asleep: it gets no heartbeats, and counts as heard.
//   2. An idle follower with that log relies on the leader: its election timer stops. Any other responds with Wake.
//   3. A replica sleeps, without ticks, while it relies on its leader, or while all its online followers are asleep and
//      complete a majority.
//   4. An append or an ordinary heartbeat ends the reliance. A follower that ends it by itself sends Wake.
//   5. After Wake, or any other sign of trouble, the follower gets heartbeats. Until it acknowledges an append, it also
//      gets a numbered offer instead of a notice, and is asleep only once it has accepted that.
//   6. A caught-up follower that gets neither a notice nor a heartbeat sends Wake after half an election timeout.
//   7. A leader that has sent a notice or an offer in its term sends Wake to all followers when it steps down.
//
// The owner detects failures in place of the stopped timers. It keeps a session with each voter, which either delivers
// all messages in order or ends, and watches the heartbeats of each voter's broker. It calls PeerLost when either
// fails, and PeerReturned when an offline voter is back.
internal sealed partial class RaftCore
{
    /// <summary>Whether the replica hibernates: it needs no ticks and sends nothing until an input wakes it.</summary>
    public bool IsAsleep { get; private set; }

    /// <summary>Whether a leader needs only one idle tick, instead of <see cref="RaftOptions.SleepTicks"/>.</summary>
    public bool SleepsEarly { get; set; }

    /// <summary>Whether the owner calls <see cref="TrySleep(bool)"/>. The metadata quorum never does.</summary>
    internal bool MayHibernate { get; private set; }

    private bool MaySleep => Options.SleepTicks > 0 && !Abstains && !AppendsRefused && HardStateIsDurable
        && CommitIndex == Log.LastIndex && PersistedIndex == Log.LastIndex
        && Configuration is { IsJoint: false, Learners.IsEmpty: true } && Configuration.IsVoter(Self);

    /// <summary>Advances hibernation and returns <see cref="IsAsleep"/>. Call it once after each tick.</summary>
    /// <param name="isIdle">Whether the owner has no work that needs ticks or the group's heartbeats.</param>
    public bool TrySleep(bool isIdle) => TrySleep(isIdle, needsTicks: false);

    /// <summary>Advances hibernation and returns <see cref="IsAsleep"/>. Call it once after each tick.</summary>
    /// <param name="isIdle">Whether the owner has no work that needs the group's heartbeats.</param>
    /// <param name="needsTicks">Keeps this replica awake, without any effect on its peers.</param>
    public bool TrySleep(bool isIdle, bool needsTicks)
    {
        MayHibernate = true;
        return IsAsleep = IsAsleep || (_role.TrySleep(isIdle && MaySleep) && !needsTicks);
    }

    /// <summary>Wakes the replica because the owner needs ticks again. Its peers keep hibernating.</summary>
    public void WakeLocally() => IsAsleep = false;

    /// <summary>Frees the buffers that a hibernating replica does not need.</summary>
    public void TrimExcess() => _outbox.TrimExcess();

    /// <summary>
    /// Prepares the replica for shutdown; a leader steps down. The owner must still send the resulting messages, which
    /// wake the peers that would otherwise keep sleeping.
    /// </summary>
    public void End()
    {
        IsAsleep = false;
        if (_role is Leader)
            BecomeFollower(CurrentTerm, BrokerId.None);
        else if (_role is Follower follower)
            follower.RequestHeartbeats();
    }

    /// <summary>A resignation is about an earlier state, so it does not wait for a new term to be durable.</summary>
    internal void SendResignation(BrokerId to, Term term) => _outbox.SendAtOnce(
        new RaftMessage { Kind = MessageKind.Wake, From = Self, To = to, Term = term, Rejected = true });

    /// <summary>Wakes the replica for work that needs the group's heartbeats.</summary>
    private void Wake()
    {
        IsAsleep = false;
        _role.Wake();
    }
}
