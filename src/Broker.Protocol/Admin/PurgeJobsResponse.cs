namespace Broker.Protocol.Admin;

/// <param name="Purged">The number of discarded jobs. It can be too low if a leader failed during the purge.</param>
internal sealed record PurgeJobsResponse(long Purged);
