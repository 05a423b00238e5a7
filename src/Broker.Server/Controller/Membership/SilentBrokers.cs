using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Controller.Membership;

/// <summary>
/// The brokers that have had no peer session with this one for so long that a metadata leader would have fenced them.
/// This stands in for fencing while the metadata quorum is down.
/// </summary>
internal sealed class SilentBrokers : IPeerObserver
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<BrokerId, long> _lastHeard = [];
    private readonly SortedSet<BrokerId> _connected = [];
    private readonly TimeProvider _time;
    private readonly TimeSpan _limit;
    private readonly long _start;

    public SilentBrokers(TimeProvider time, TimeSpan limit)
    {
        _time = time;
        _limit = limit;
        _start = time.GetTimestamp();
    }

    public bool Contains(BrokerId broker)
    {
        lock (_gate)
        {
            return !_connected.Contains(broker)
                && _time.GetElapsedTime(_lastHeard.GetValueOrDefault(broker, _start)) > _limit;
        }
    }

    /// <summary>Whether a session has been reported up, and not down since.</summary>
    public bool IsConnected(BrokerId broker)
    {
        lock (_gate)
            return _connected.Contains(broker);
    }

    /// <summary>Whether the broker is disconnected, and its last session ended within the limit.</summary>
    public bool FellSilentLately(BrokerId broker)
    {
        lock (_gate)
        {
            return !_connected.Contains(broker)
                && _lastHeard.TryGetValue(broker, out long heard)
                && _time.GetElapsedTime(heard) <= _limit;
        }
    }

    void IPeerObserver.SessionUp(PeerIdentity peer)
    {
        lock (_gate)
            _connected.Add(peer.Broker);
    }

    void IPeerObserver.SessionDown(PeerIdentity peer)
    {
        lock (_gate)
        {
            _connected.Remove(peer.Broker);
            _lastHeard[peer.Broker] = _time.GetTimestamp();
        }
    }

    void IPeerObserver.ProcessGone(BrokerId broker, ProcessIncarnation process)
    {
    }
}
