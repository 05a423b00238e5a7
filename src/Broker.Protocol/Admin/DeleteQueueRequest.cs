namespace Broker.Protocol.Admin;

/// <param name="Name">Of a queue, or of any other share group.</param>
/// <param name="Force">Also deletes unfinished jobs and dead letters.</param>
public sealed record DeleteQueueRequest(string Name, bool Force = false);
