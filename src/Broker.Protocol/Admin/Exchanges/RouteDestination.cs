namespace Broker.Protocol.Admin.Exchanges;

/// <summary>A queue or topic that gets a copy of a message.</summary>
/// <param name="Name">A queue's name in its virtual host, a topic's full name, or a delayed exchange's name.</param>
/// <param name="Type">
/// <c>queue</c>, <c>topic</c>, or <c>delay</c> if the message waits in an exchange and is routed afterwards.
/// </param>
/// <param name="Topic">The topic that stores it; null for a transient queue.</param>
internal sealed record RouteDestination(string Name, string Type, string? Topic);
