namespace Broker.Protocol.Admin.Health;

/// <param name="Unreachable">The ids of the brokers that the client could not reach, with the reasons.</param>
internal sealed record HealthRequest(IReadOnlyDictionary<int, string>? Unreachable = null);
