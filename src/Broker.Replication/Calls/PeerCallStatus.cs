namespace Broker.Replication;

/// <summary>The outcome of a peer call. The values up to <see cref="Busy"/> are part of the peer protocol.</summary>
internal enum PeerCallStatus
{
    Ok = 0,

    /// <summary>The peer has no handler for the method, or the feature level is too low for the call.</summary>
    UnknownMethod = 1,

    /// <summary>The handler threw or a body was malformed, which is logged. The outcome is unknown.</summary>
    Failed = 2,

    /// <summary>The peer has too many calls in flight; nothing was done.</summary>
    Busy = 3,

    /// <summary>There is no session with the peer; nothing was sent.</summary>
    Unavailable = 4,

    /// <summary>The session ended before the response arrived; the outcome is unknown.</summary>
    Lost = 5,

    /// <summary>No response arrived within the timeout; the outcome is unknown.</summary>
    TimedOut = 6,
}
