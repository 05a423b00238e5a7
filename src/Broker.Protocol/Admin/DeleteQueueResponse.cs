namespace Broker.Protocol.Admin;

/// <param name="WasQueue">False if only a share group was deleted.</param>
public sealed record DeleteQueueResponse(bool WasQueue);
