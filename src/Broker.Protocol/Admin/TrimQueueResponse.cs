namespace Broker.Protocol.Admin;

/// <summary>The number of finished jobs that were deleted.</summary>
public sealed record TrimQueueResponse(long Deleted);
