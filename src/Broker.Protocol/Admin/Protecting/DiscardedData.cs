namespace Broker.Protocol.Admin.Protecting;

/// <summary>Data that a change discards.</summary>
/// <param name="Config">The config that causes it; null for a deletion or purge.</param>
public sealed record DiscardedData(string Description, string? Config = null);
