namespace Broker.Protocol.Admin.Draining;

internal sealed record DrainResponse(bool IsDraining);
