namespace Broker.Protocol.Admin.Exchanges;

/// <summary>The queues and topics that get a copy of a message. Without any, the message is dropped.</summary>
/// <remarks>Those of another team that is at its byte limit get none, and are left out.</remarks>
/// <param name="Destinations">Those that the caller may describe.</param>
/// <param name="Count">All of them, including those that the caller may not describe.</param>
internal sealed record MessageRoute(IReadOnlyList<RouteDestination> Destinations, int Count);
