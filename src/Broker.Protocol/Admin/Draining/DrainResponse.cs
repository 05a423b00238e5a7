namespace Broker.Protocol.Admin.Draining;

public sealed record DrainResponse(bool IsDraining);
