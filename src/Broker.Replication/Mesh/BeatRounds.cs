using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Numbers this broker's heartbeats, and tracks their echoes in those of its peers. A heartbeat with a new echo shows
/// that the link works in both directions, as the response to a Raft heartbeat does. An echo's age is measured in
/// rounds, so a stall of this broker does not mark a link as broken. Thread-safe.
/// </summary>
internal sealed class BeatRounds(TimeProvider time)
{
    /// <summary>After a stall, this broker may send a round before it reads the heartbeats that have waited.</summary>
    private static readonly TimeSpan ReadDelay = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new();
    private readonly Dictionary<BrokerId, (uint Round, uint Echo)> _last = [];
    private uint _round;
    private long _sentAt;

    public uint Next()
    {
        lock (_gate)
        {
            _sentAt = time.GetTimestamp();
            return ++_round;
        }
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
            bool isLatest = echo == _round || (echo + 1 == _round && time.GetElapsedTime(_sentAt) < ReadDelay);
            return _round == 0 || (!isNew && isLatest) ? null : isNew;
        }
    }
}
