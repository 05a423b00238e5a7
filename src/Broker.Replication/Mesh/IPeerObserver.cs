using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Observes the sessions with peers, which are this broker's outbound main connections. Called from the mesh's loops,
/// in order per peer; must not block.
/// </summary>
internal interface IPeerObserver
{
    void SessionUp(PeerIdentity peer);

    void SessionDown(PeerIdentity peer);

    /// <summary>
    /// The peer's process has exited: a connection was refused, or was reset again right after a session ended, or a
    /// different process responded with its broker id.
    /// </summary>
    void ProcessGone(BrokerId broker, ProcessIncarnation process);
}
