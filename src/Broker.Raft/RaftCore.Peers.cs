using Broker.Model;

namespace Broker.Raft;

// Inputs from the owner's transport and failure detector about the peers' processes and connections.
internal sealed partial class RaftCore
{
    /// <summary>Peers whose process ended, until their next session. Affects only timing.</summary>
    private readonly List<BrokerId> _gone = [];

    /// <summary>
    /// Flow control: called before the leader sends this many bytes of entries to a follower. If it returns false, the
    /// leader retries no later than the next heartbeat. Null admits everything.
    /// </summary>
    public Func<BrokerId, long, bool>? AdmitsAppend { get; set; }

    /// <summary>
    /// Whether the transport is still delivering appends to a follower, so that sending them again would only add to a
    /// slow link's backlog. It must become false once they have arrived or are lost. Null if that is unknown.
    /// </summary>
    public Func<BrokerId, bool>? HasAppendsInTransit { get; set; }

    /// <summary>
    /// How many ticks beyond the election timeout a peer may be silent, because it or this broker is overloaded. Does
    /// not delay the election after <see cref="PeerGone"/>.
    /// </summary>
    public Func<BrokerId, int> GraceTicks { get; set; } = static _ => 0;

    /// <summary>
    /// Whether the higher id wins when two replicas with equal logs start a pre-vote at once; otherwise the lower id
    /// does. Replicas that disagree on this are safe, but the election may take one more timeout.
    /// </summary>
    public Func<bool> PrefersHigherId { get; set; } = static () => false;

    /// <summary>
    /// Whether a peer's broker sends no heartbeats. A leader may hibernate without such a follower, so the owner must
    /// call <see cref="PeerReturned"/> when this becomes false.
    /// </summary>
    public Func<BrokerId, bool> IsOffline { get; set; } = static _ => false;

    /// <summary>
    /// Picks the follower that succeeds a leader that must step down at once, among those with the longest log. Without
    /// a pick, the first of them does.
    /// </summary>
    public Func<IEnumerable<BrokerId>, BrokerId?>? ChooseSuccessor { get; set; }

    /// <summary>
    /// Reports that a peer's process has ended: its connection was reset, and a new one was refused. If the peer was
    /// the leader, this replica campaigns without waiting for the election timeout.
    /// </summary>
    public void PeerGone(BrokerId peer)
    {
        if (!IsGone(peer))
            _gone.Add(peer);
        WakeFor(peer);
        _role.PeerGone(peer);
    }

    /// <summary>
    /// Reports a new session with a peer. No message of an earlier session arrives after this. The peer may have
    /// restarted with fewer entries than it acknowledged (after a crash, or in a relaxed group), so a leader resets its
    /// <c>matchIndex</c> and probes it again.
    /// </summary>
    public void PeerSession(BrokerId peer)
    {
        _gone.Remove(peer);
        WakeFor(peer);
        _role.PeerSession(peer);
    }

    /// <summary>
    /// Reports that a peer's incoming session changed, or that its broker's heartbeats stopped. Hibernation depends on
    /// both, so the group's own heartbeats with that peer resume.
    /// </summary>
    /// <param name="silence">
    /// The ticks since a broker was last heard. They count as silence of the replica for which its heartbeats stood in,
    /// so hibernation does not delay failover.
    /// </param>
    public void PeerLost(BrokerId peer, Func<BrokerId, int> silence)
    {
        if (!ReliesOn(peer))
            return;

        _role.ApplySilence(silence);
        WakeFor(peer);

        // The last messages of a dead leader can arrive after PeerGone, and make this replica follow it again.
        if (peer == Leader && IsGone(peer))
            _role.PeerGone(peer);
    }

    /// <summary>An offline peer sends heartbeats again. A leader that hibernates without it wakes.</summary>
    public void PeerReturned(BrokerId peer)
    {
        if (!SleepsWithout(peer))
            return;

        IsAsleep = false;
        ((Leader)_role).FollowerReturned(peer);
    }

    /// <summary>Makes a leader offer the appends again that <see cref="AdmitsAppend"/> refused.</summary>
    public void RetryAppends() => (_role as Leader)?.RetryAppends();

    /// <summary>Whether this replica is a leader that hibernates without an offline peer.</summary>
    public bool SleepsWithout(BrokerId peer) => IsAsleep && _role is Leader leader && leader.SleepsWithout(peer);

    internal bool IsGone(BrokerId peer) => _gone.Contains(peer);

    /// <summary>A follower relies only on its leader, and a sleeping leader only on its online followers.</summary>
    private bool ReliesOn(BrokerId peer) =>
        _role is Leader ? Configuration.IsVoter(peer) && !SleepsWithout(peer) : peer == Leader;

    private void WakeFor(BrokerId peer)
    {
        if (!ReliesOn(peer))
            return;

        IsAsleep = false;
        _role.Doubt(peer);
    }
}
