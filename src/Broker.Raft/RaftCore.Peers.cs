using Broker.Model;

namespace Broker.Raft;

// What a replica is told of its peers' processes, by whoever has connections with them.
public sealed partial class RaftCore
{
    /// <summary>Peers whose process ended, until their next session. Affects the timing of elections only.</summary>
    private readonly List<BrokerId> _gone = [];

    /// <summary>
    /// Asked before a leader sends this many bytes of entries to a follower. If it returns false, the leader asks again
    /// by the next heartbeat. Null admits everything.
    /// </summary>
    public Func<BrokerId, long, bool>? AdmitsAppend { get; set; }

    /// <summary>
    /// How many ticks beyond the election timeout a peer may be silent, because it or this broker is overloaded. Does
    /// not delay the election after <see cref="PeerGone"/>.
    /// </summary>
    public Func<BrokerId, int> GraceTicks { get; set; } = static _ => 0;

    /// <summary>
    /// Whether the higher id wins when two replicas with equal logs ask for pre-votes at once; otherwise the lower one
    /// does. Replicas that disagree on this are safe, but may lose an election timeout.
    /// </summary>
    public Func<bool> PrefersHigherId { get; set; } = static () => false;

    /// <summary>
    /// Whether a peer's broker sends no heartbeats. A leader may hibernate without such a follower, so the owner must
    /// call <see cref="PeerReturned"/> when this becomes false.
    /// </summary>
    public Func<BrokerId, bool> IsOffline { get; set; } = static _ => false;

    /// <summary>
    /// A peer's process is known to be gone (reset, then refused): nothing more is to be expected of it.
    /// </summary>
    public void PeerGone(BrokerId peer)
    {
        if (!IsGone(peer))
            _gone.Add(peer);
        WakeFor(peer);
        _role.PeerGone(peer);
    }

    /// <summary>
    /// A session with a peer began: nothing of an earlier one arrives any more, and it may hold less than it said
    /// (<c>relaxed</c>, or a crash): its progress is found anew, downwards too.
    /// </summary>
    public void PeerSession(BrokerId peer)
    {
        _gone.Remove(peer);
        WakeFor(peer);
        _role.PeerSession(peer);
    }

    /// <summary>
    /// What a peer says does not come over the session that it came over before, or its broker is silent: nobody may
    /// sleep on its account, nor fall asleep for what it said before. Who wakes by this takes the silence of brokers,
    /// in ticks, for that of their replicas.
    /// </summary>
    public void PeerLost(BrokerId peer, Func<BrokerId, int> silence)
    {
        if (!Configuration.IsVoter(peer))
            return;

        bool slept = IsAsleep;
        Wake(BrokerId.None);
        if (slept)
            _role.SleptThrough(silence);

        // The last messages of a dead leader can arrive after PeerGone, and make this replica follow it again.
        if (peer == Leader && IsGone(peer))
            _role.PeerGone(peer);
    }

    /// <summary>An offline peer sends heartbeats again. A leader that hibernates without it wakes.</summary>
    public void PeerReturned(BrokerId peer)
    {
        if (IsAsleep && _role is Leader leader && leader.SleepsWithout(peer))
            Wake(BrokerId.None);
    }

    internal bool IsGone(BrokerId peer) => _gone.Contains(peer);

    private void WakeFor(BrokerId peer)
    {
        if (Configuration.IsVoter(peer))
            Wake(BrokerId.None);
    }
}
