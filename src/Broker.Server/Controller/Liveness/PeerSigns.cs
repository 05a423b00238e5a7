using Broker.Replication;

namespace Broker.Server.Controller.Liveness;

/// <summary>What this broker has observed of a peer. "The process" is the one that the metadata lists.</summary>
[Flags]
internal enum PeerSigns
{
    None = 0,

    Registered = 1 << 0,
    Fenced = 1 << 1,

    /// <summary>The mesh has an address for the peer, and dials it.</summary>
    Dialled = 1 << 2,

    /// <inheritdoc cref="PeerLinkState.Outbound"/>
    Outbound = 1 << 3,

    /// <inheritdoc cref="PeerLinkState.Inbound"/>
    Inbound = 1 << 4,

    /// <summary>Calls reach the peer through another broker.</summary>
    Relayed = 1 << 5,

    /// <inheritdoc cref="PeerLinkState.HasStopped"/>
    Closed = 1 << 6,

    /// <inheritdoc cref="PeerLinkState.HasExited"/>
    Exited = 1 << 7,

    /// <summary>Another broker reports that it saw the peer exit.</summary>
    ExitReported = 1 << 8,

    /// <summary>The last session ended at most <c>broker.session.timeout.ms</c> ago.</summary>
    SessionLost = 1 << 9,

    /// <summary>There has been no session for longer than that.</summary>
    SessionExpired = 1 << 10,

    /// <summary>This broker was connected to the process, and then its address refused or had another one.</summary>
    ProcessEnded = 1 << 11,

    /// <summary>The peer's address refuses connections now, or another process responds there.</summary>
    ProcessAbsent = 1 << 12,

    /// <summary>The process responds through another broker, or reports on a connection of its own.</summary>
    ProcessHeard = 1 << 13,

    /// <summary>The process has asked to be fenced, because of its disk or its links.</summary>
    ProcessImpaired = 1 << 14,

    /// <summary>A later process, which could not register, responds and serves clients.</summary>
    SuccessorServes = 1 << 15,

    /// <summary>This broker was paused, so the peer may have exited, returned and been cut off meanwhile.</summary>
    SelfWasPaused = 1 << 16,

    /// <summary>This broker has no metadata leader, so <see cref="Fenced"/> may be out of date.</summary>
    SelfIsCutOff = 1 << 17,
}
