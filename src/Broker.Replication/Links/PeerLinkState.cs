using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// This broker's two connections with a peer. Each broker sends its Raft messages on the connection that it dialled, so
/// replication needs both. A connection that has been silent for a few pings counts as down.
/// </summary>
/// <param name="Outbound">Whether the connection that this broker dialled works.</param>
/// <param name="Inbound">Whether the connection that the peer dialled works.</param>
internal sealed record PeerLinkState(BrokerId Peer, HostAndPort Address, bool Outbound, bool Inbound)
{
    public bool IsTwoWay => Outbound && Inbound;

    /// <summary>The shortest recent round trip on the outbound connection; null if none was measured.</summary>
    public TimeSpan? RoundTrip { get; init; }

    /// <summary>Why the last attempt to dial the peer failed; null if it succeeded.</summary>
    public PeerConnectionException? Failure { get; init; }

    /// <summary>
    /// Whether the peer's process seems to have stopped: it closed or refused a connection and cannot be dialled. A
    /// connection that falls silent instead shows nothing: the cause may be the network.
    /// </summary>
    public bool HasStopped { get; init; }

    /// <summary>
    /// Stronger than <see cref="HasStopped"/>: the peer's host closed a connection in order, and now refuses new ones.
    /// A firewall resets connections instead.
    /// </summary>
    public bool HasExited { get; init; }

    /// <summary>Whether the peer responded to the last dial, and one side then rejected the other.</summary>
    public bool IsRejected => Failure?.Error == PeerConnectionError.Protocol;

    /// <summary>Whether the peer rejected the last dial because it is connected to a copy of this broker.</summary>
    public bool HasTwin => Failure?.Reason == RefusalReason.CopiedDirectory;

    /// <summary>The broker through which requests reach the peer while the outbound connection is down.</summary>
    public BrokerId Relay { get; init; } = BrokerId.None;
}
