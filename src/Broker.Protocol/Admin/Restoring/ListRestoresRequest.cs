namespace Broker.Protocol.Admin.Restoring;

/// <summary>Asks for the restores in progress.</summary>
/// <param name="Topic">Only that of this topic, which must exist; null for all that the caller may describe.</param>
internal sealed record ListRestoresRequest(string? Topic = null);
