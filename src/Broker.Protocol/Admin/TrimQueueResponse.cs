namespace Broker.Protocol.Admin;

/// <summary>The number of finished jobs that were deleted.</summary>
internal sealed record TrimQueueResponse(long Deleted);
