using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Tracks other brokers' heartbeats, which replace the Raft heartbeats of hibernating groups. Silence is counted in the
/// owner loop's ticks, as it is for a leader, so a stall of the loop itself does not count. OWNER only.
/// </summary>
internal sealed class PeerHeartbeats(int electionTicks, Func<BrokerId, int>? graceTicks = null)
{
    private readonly List<Peer> _peers = [];
    private readonly List<BrokerId> _silent = [];
    private long _now;

    public int TimeoutTicks => electionTicks;

    public bool HearsAnyPeer => _peers.Exists(peer => IsHeard(peer.Broker));

    public void Heard(BrokerId broker)
    {
        if (Find(broker) is not { } peer)
            _peers.Add(peer = new Peer(broker));
        (peer.Silence, peer.IsLost, peer.HasTimedOut, peer.HeardAt) = (0, false, false, _now);
    }

    /// <summary>
    /// Marks the broker as offline until a heartbeat arrives on a new session, so no group hibernates relying on it.
    /// </summary>
    public void Lost(BrokerId broker)
    {
        if (Find(broker) is { } peer)
            peer.IsLost = true;
    }

    public bool IsHeard(BrokerId broker) =>
        Find(broker) is { IsLost: false } peer && peer.Silence < electionTicks;

    /// <summary>In ticks, at most an election timeout and its grace.</summary>
    public int SilenceOf(BrokerId broker) => Find(broker)?.Silence ?? electionTicks;

    /// <summary>Ticks since the broker's last heartbeat, or since this loop started.</summary>
    public int AbsenceOf(BrokerId broker) => (int)Math.Min(_now - (Find(broker)?.HeardAt ?? 0), int.MaxValue / 2);

    /// <summary>Returns the brokers whose silence reached the election timeout in this tick.</summary>
    public IReadOnlyList<BrokerId> Tick()
    {
        _now++;
        _silent.Clear();
        foreach (Peer peer in _peers)
        {
            if (peer.HasTimedOut || ++peer.Silence < electionTicks + (graceTicks?.Invoke(peer.Broker) ?? 0))
                continue;

            peer.HasTimedOut = true;
            _silent.Add(peer.Broker);
        }

        return _silent;
    }

    private Peer? Find(BrokerId broker)
    {
        foreach (Peer peer in _peers)
        {
            if (peer.Broker == broker)
                return peer;
        }

        return null;
    }

    private sealed class Peer(BrokerId broker)
    {
        public BrokerId Broker { get; } = broker;

        public int Silence { get; set; }

        public long HeardAt { get; set; }

        public bool IsLost { get; set; }

        public bool HasTimedOut { get; set; }
    }
}
