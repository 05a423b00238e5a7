namespace Broker.Protocol.Admin;

/// <summary>Deletes a queue's finished jobs, although other groups have not read them.</summary>
internal sealed record TrimQueueRequest(string Name);
