using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Numbers this broker's heartbeats, and tracks their echoes in those of its peers. A heartbeat with a new echo shows
/// that the link works in both directions, as the response to a Raft heartbeat does. Rounds are counted, not timed, so
/// a stall of this broker does not make a peer seem deaf. Thread-safe.
/// </summary>
internal sealed class BeatRounds
{
    private readonly Lock _gate = new();
    private readonly Dictionary<BrokerId, (uint Round, uint Echo)> _last = [];
    private uint _round;

    public uint Next()
    {
        lock (_gate)
            return ++_round;
    }

    /// <summary>The round of the peer's last heartbeat.</summary>
    public uint EchoFor(BrokerId peer)
    {
        lock (_gate)
            return _last.GetValueOrDefault(peer).Round;
    }

    /// <summary>Returns whether the echo is new, or null if there was no newer round to echo.</summary>
    public bool? Received(BrokerId peer, uint round, uint echo)
    {
        lock (_gate)
        {
            bool isNew = echo != _last.GetValueOrDefault(peer).Echo;
            _last[peer] = (round, echo);
            return _round == 0 || (!isNew && echo == _round) ? null : isNew;
        }
    }
}
