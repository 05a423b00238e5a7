using Broker.Model;

namespace Broker.Raft;

// Hibernation (docs/decisions/0008). An idle group sleeps: it needs no ticks and sends no messages. This changes no
// term, vote or log, so it can affect only liveness.
//
//   1. A leader that has been idle for SleepTicks puts a sleep offer in its heartbeats, provided that its online voters
//      are a majority and have flushed its whole log.
//   2. An idle follower accepts the offer and sleeps.
//   3. The leader sleeps once all online followers have accepted.
//   4. Any input other than this exchange wakes a replica. A leader then wakes its followers with heartbeats, and a
//      follower sends Wake to its leader.
//   5. A leader that has made an offer in its term sends Wake to all followers when it steps down.
//   6. Waking cancels the offer, because its sender may have stepped down or restarted. A follower sleeps again only
//      after a new offer.
//
// A sleeping replica has no timeouts, so it relies on its owner for failure detection. The owner keeps a session with
// each voter, which either delivers all messages in order or ends, and watches the heartbeats of each voter's broker.
// It calls PeerLost when either fails, and PeerReturned when an offline voter is back.
public sealed partial class RaftCore
{
    /// <summary>Whether the replica hibernates: it needs no ticks and sends nothing until an input wakes it.</summary>
    public bool IsAsleep { get; private set; }

    /// <summary>
    /// Whether a leader without a proposal in its term offers sleep after an eighth of
    /// <see cref="RaftOptions.SleepTicks"/>. The owner sets it while the ticks of many groups delay other work.
    /// </summary>
    public bool SleepsEarly { get; set; }

    private bool IsQuiescent => Options.SleepTicks > 0 && !Abstains && !AppendsRefused && HardStateIsDurable
        && CommitIndex == Log.LastIndex && PersistedIndex == Log.LastIndex
        && Configuration is { IsJoint: false, Learners.IsEmpty: true } && Configuration.IsVoter(Self);

    /// <summary>Advances the sleep protocol and returns <see cref="IsAsleep"/>. Call it once after each tick.</summary>
    /// <param name="isIdle">
    /// Whether the owner has no work of its own that needs ticks and, on a follower, receives the heartbeats of the
    /// leader's broker.
    /// </param>
    public bool TrySleep(bool isIdle)
    {
        IsAsleep = IsAsleep || _role.TrySleep(isIdle && IsQuiescent);
        if (IsAsleep)
            _outbox.TrimExcess();
        return IsAsleep;
    }

    /// <summary>Wakes the replica because the owner needs ticks again.</summary>
    public void Rouse() => Wake(BrokerId.None);

    /// <summary>
    /// Prepares the replica for shutdown; a leader steps down. The owner must still send the resulting messages, which
    /// wake the peers that would otherwise keep sleeping.
    /// </summary>
    public void End()
    {
        Wake(BrokerId.None);
        if (_role is Leader)
            BecomeFollower(CurrentTerm, BrokerId.None);
    }

    /// <summary>Wake promises nothing, so it does not wait for the term and vote to be durable.</summary>
    internal void SendWake(BrokerId to, Term term, bool resigns) => _outbox.SendAtOnce(
        new RaftMessage { Kind = MessageKind.Wake, From = Self, To = to, Term = term, Rejected = resigns });

    /// <param name="by">The sender of the message that wakes the replica, or <see cref="BrokerId.None"/>.</param>
    /// <param name="isActivity">Whether a leader must be idle for another SleepTicks before its next offer.</param>
    private void Wake(BrokerId by, bool isActivity = true)
    {
        if (isActivity && _role is Leader leader)
            leader.RestartIdlePeriod();
        _role.CancelSleepOffer();
        if (!IsAsleep)
            return;

        IsAsleep = false;
        _role.Woken(by);
    }
}
