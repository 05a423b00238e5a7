using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// The peer protocol versions that this broker speaks, and the peers that lack the newest. Version 2 adds a reason
/// to a refused handshake, and lets a broker keep old releases from connecting to it. Thread-safe.
/// </summary>
/// <param name="memory">How long a peer counts as running after a handshake. A running peer redials sooner.</param>
internal sealed class PeerVersions(TimeSpan memory, TimeProvider time)
{
    /// <summary>The only version of the releases up to 1.4.0.</summary>
    public const int First = 1;

    public const int Newest = 2;

    private readonly Lock _gate = new();
    private readonly SortedDictionary<BrokerId, (ProcessIncarnation Process, long HeardAt)> _old = [];
    private volatile bool _refusesOldPeers;

    /// <summary>Applies to later handshakes. Sessions that exist stay open.</summary>
    public bool RefusesOldPeers
    {
        get => _refusesOldPeers;
        set => _refusesOldPeers = value;
    }

    public int Oldest => _refusesOldPeers ? Newest : First;

    /// <summary>Records the newest version of a peer of this cluster, whether or not its handshake succeeds.</summary>
    public void Observe(PeerIdentity peer, int newest)
    {
        lock (_gate)
        {
            if (newest < Newest)
                _old[peer.Broker] = (peer.Process, time.GetTimestamp());
            else
                _old.Remove(peer.Broker);
        }
    }

    /// <summary>The peers that run an old release, in ascending order.</summary>
    /// <param name="sessionWith">A peer with a session makes no further handshakes.</param>
    public BrokerId[] OldPeers(Func<BrokerId, PeerIdentity?> sessionWith)
    {
        lock (_gate)
        {
            return
            [
                .. from each in _old
                   where time.GetElapsedTime(each.Value.HeardAt) < memory
                       || sessionWith(each.Key)?.Process == each.Value.Process
                   select each.Key,
            ];
        }
    }

    /// <summary>Why this broker rejects a peer with these versions; null if they have one in common.</summary>
    public string? Refusal(BrokerId self, BrokerId peer, int oldest, int newest) =>
        oldest > Newest ? $"broker {peer} needs peer protocol version {oldest}; upgrade broker {self}"
        : newest < Oldest ? $"broker {self} found a feature level below 13, so it cannot run beside the older "
            + $"release of broker {peer}; see the log of broker {self}"
        : null;
}
