namespace Broker.Protocol.Admin;

/// <param name="Created">False if the queue already existed.</param>
public sealed record CreateQueueResponse(bool Created);
