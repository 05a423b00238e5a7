namespace Broker.Protocol.Admin;

/// <param name="Created">False if the queue already existed.</param>
internal sealed record CreateQueueResponse(bool Created);
