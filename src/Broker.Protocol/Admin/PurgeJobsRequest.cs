namespace Broker.Protocol.Admin;

/// <summary>Discards the jobs of a share group that no worker holds, including delayed ones.</summary>
/// <param name="Topic">Null for a queue's own topic, or for all topics of another share group.</param>
/// <param name="Before">Unix milliseconds. Each partition's purge ends at its first record that is not older.</param>
internal sealed record PurgeJobsRequest(string Group, string? Topic = null, long? Before = null);
