namespace Broker.Protocol.Admin;

/// <summary>Takes the jobs of a share group's stalled consumers back, so that they are delivered again.</summary>
/// <param name="HeldMs">How long a receiver must have left its oldest job unsettled. At least 1000.</param>
internal sealed record ReleaseJobsRequest(string Group, long HeldMs);
