using Broker.Server.Security;

namespace Broker.Server.Routing;

/// <summary>
/// The broker's interface for protocol adapters whose clients do not find leaders themselves. Every broker serves every
/// topic: a call is direct if the leader or coordinator is local, and uses a peer lane if not. Thread-safe.
/// </summary>
internal interface IRouter
{
    /// <summary>Cheap, and does no I/O. Open one per request, receiver or ordered sender, and dispose it.</summary>
    /// <param name="caller">
    /// Authenticated. Its timeout is how long a call retries while it finds no leader, and its cancellation is unused.
    /// </param>
    ICallerSession Open(in CallContext caller, LockLifetime locks);
}

/// <summary>How long the records that a session receives stay locked, unless they are acknowledged.</summary>
internal enum LockLifetime
{
    /// <summary>For the group's lock duration, even after the session. Any session can acknowledge them.</summary>
    Timed,

    /// <summary>
    /// Until the session is disposed, or the leader loses contact with its broker. They are then released without a
    /// backoff, and the delivery counts. The session holds at most a quarter of the locks that other consumers leave
    /// free in a partition, so a large prefetch cannot take them all. Needs feature level 9.
    /// </summary>
    Session,
}
