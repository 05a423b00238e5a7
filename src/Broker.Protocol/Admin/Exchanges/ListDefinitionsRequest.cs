namespace Broker.Protocol.Admin.Exchanges;

/// <summary>Lists what is declared.</summary>
/// <param name="VirtualHost">Null for all.</param>
public sealed record ListDefinitionsRequest(string? VirtualHost = null);
