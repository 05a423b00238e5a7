namespace Broker.Replication;

/// <summary>A request or response that carries no data.</summary>
public readonly record struct NoBody;
