namespace Broker.Protocol.Admin;

/// <summary>Detaches a share group's stalled AMQP receivers, so that their jobs are delivered again.</summary>
/// <param name="HeldMs">How long a receiver must have left its oldest job unsettled. At least 1000.</param>
public sealed record ReleaseJobsRequest(string Group, long HeldMs);
