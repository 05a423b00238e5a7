using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Controller.Liveness;

/// <summary>Remembers when each peer's last session ended, and which of its processes did. Thread-safe.</summary>
/// <param name="timeout">broker.session.timeout.ms</param>
internal sealed class PeerSessions(TimeProvider time, TimeSpan timeout) : IPeerObserver
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<BrokerId, History> _peers = [];
    private readonly long _start = time.GetTimestamp();
    private long _version;

    /// <summary>A process has ended. Raised on the mesh's loop; handlers must not block.</summary>
    public event Action<BrokerId, ProcessIncarnation>? ProcessEnded;

    /// <summary>A session has ended, for any reason. Raised like <see cref="ProcessEnded"/>, and before it.</summary>
    public event Action? SessionEnded;

    /// <summary>Increases with every observation.</summary>
    public long Version => Volatile.Read(ref _version);

    /// <summary>Whether a session has been reported up, and not down since.</summary>
    public bool IsConnected(BrokerId broker) => HistoryOf(broker).IsConnected;

    /// <param name="registered">The process that the metadata lists, if any.</param>
    public PeerSigns SignsOf(BrokerId broker, ProcessIncarnation? registered)
    {
        History history = HistoryOf(broker);
        PeerSigns session = history.IsConnected ? PeerSigns.None
            : time.GetElapsedTime(history.LostAt ?? _start) > timeout ? PeerSigns.SessionExpired
            : history.LostAt is null ? PeerSigns.None
            : PeerSigns.SessionLost;
        return registered is not null && history.Ended == registered ? session | PeerSigns.ProcessEnded : session;
    }

    void IPeerObserver.SessionUp(PeerIdentity peer) => Update(
        peer.Broker, was => was with { IsConnected = true, Ended = was.Ended == peer.Process ? null : was.Ended });

    void IPeerObserver.SessionDown(PeerIdentity peer)
    {
        Update(peer.Broker, was => was with { IsConnected = false, LostAt = time.GetTimestamp() });
        SessionEnded?.Invoke();
    }

    void IPeerObserver.ProcessGone(BrokerId broker, ProcessIncarnation process)
    {
        Update(broker, was => was with { Ended = process });
        ProcessEnded?.Invoke(broker, process);
    }

    private History HistoryOf(BrokerId broker)
    {
        lock (_gate)
            return _peers.GetValueOrDefault(broker);
    }

    private void Update(BrokerId broker, Func<History, History> change)
    {
        lock (_gate)
            _peers[broker] = change(_peers.GetValueOrDefault(broker));
        Interlocked.Increment(ref _version);
    }

    private readonly record struct History(bool IsConnected, long? LostAt, ProcessIncarnation? Ended);
}
