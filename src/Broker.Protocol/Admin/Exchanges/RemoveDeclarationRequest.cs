namespace Broker.Protocol.Admin.Exchanges;

/// <summary>Deletes an exchange or a queue.</summary>
/// <param name="Force">Also if the exchange has bindings, or if the queue has messages.</param>
internal sealed record RemoveDeclarationRequest(string Name, string VirtualHost, bool Force = false);
