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
    /// <param name="held">
    /// Null gives timed locks: they last for the group's lock duration, and any session can acknowledge them.
    /// Otherwise the session receives from one group and topic, with session locks. They
    /// last until it is disposed or the leader loses contact with this broker; the delivery then counts, without a
    /// backoff.
    /// </param>
    ICallerSession Open(in CallContext caller, IHeldRecords? held = null);
}
