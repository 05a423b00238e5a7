namespace Broker.Protocol.Admin;

/// <summary>How many receivers are detached within the next second, and how many jobs they hold.</summary>
internal sealed record ReleaseJobsResponse(int Consumers, long Jobs);
