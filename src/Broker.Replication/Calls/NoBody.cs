namespace Broker.Replication;

/// <summary>A request or response that carries no data.</summary>
internal readonly record struct NoBody;
