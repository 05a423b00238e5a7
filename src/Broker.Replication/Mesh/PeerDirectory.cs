using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// The mesh's registry for inbound connections: the call handlers, and the receivers of messages and streams.
/// </summary>
internal sealed class PeerDirectory(
    Action<BrokerId> heardOf, Func<BrokerId, PeerIdentity?> sessionWith, CancellationToken stopping)
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<int, PeerHandler> _handlers = [];
    private volatile IPeerMessageReceiver? _messages;
    private volatile Action<PeerIdentity, Stream>? _streams;

    public CancellationToken Stopping { get; } = stopping;

    /// <summary>The process with a broker's id that has responded recently, which may be this one.</summary>
    public required Func<BrokerId, PeerIdentity?> RunningAs { get; init; }

    public IPeerMessageReceiver? Messages
    {
        get => _messages;
        set => _messages = value;
    }

    public Action<PeerIdentity, Stream>? Streams
    {
        get => _streams;
        set => _streams = value;
    }

    public Action<PeerIdentity, Stream>? Tunnels
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public Func<IPeerConnection, Task>? RoutingLanes
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The process that this broker has dialled and is connected with.</summary>
    public PeerIdentity? SessionWith(BrokerId broker) => sessionWith(broker);

    public void HeardOf(BrokerId broker) => heardOf(broker);

    public void Handle(PeerMethod method, PeerHandler handler)
    {
        lock (_gate)
            _handlers.Add(method.Number, handler);
    }

    public PeerHandler? HandlerOf(PeerMethod method)
    {
        lock (_gate)
            return _handlers.GetValueOrDefault(method.Number);
    }
}
