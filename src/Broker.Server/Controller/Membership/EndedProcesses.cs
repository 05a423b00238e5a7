using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Controller.Membership;

/// <summary>
/// The broker processes that the peer connections show to have ended, before the metadata does. An entry applies to one
/// process incarnation, and is removed if that process connects again.
/// </summary>
internal sealed class EndedProcesses : IPeerObserver
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<BrokerId, ProcessIncarnation> _gone = [];

    /// <summary>A process has ended. Raised on the mesh's loop; handlers must not block.</summary>
    public event Action<BrokerId, ProcessIncarnation>? Went;

    /// <summary>A peer session has ended, for any reason. Raised like <see cref="Went"/>, and before it.</summary>
    public event Action? Lost;

    public bool Contains(BrokerId broker, ProcessIncarnation process)
    {
        lock (_gate)
            return _gone.TryGetValue(broker, out ProcessIncarnation gone) && gone == process;
    }

    void IPeerObserver.SessionUp(PeerIdentity peer)
    {
        lock (_gate)
        {
            if (_gone.TryGetValue(peer.Broker, out ProcessIncarnation gone) && gone == peer.Process)
                _gone.Remove(peer.Broker);
        }
    }

    void IPeerObserver.SessionDown(PeerIdentity peer) => Lost?.Invoke();

    void IPeerObserver.ProcessGone(BrokerId broker, ProcessIncarnation process)
    {
        lock (_gate)
            _gone[broker] = process;
        Went?.Invoke(broker, process);
    }
}
