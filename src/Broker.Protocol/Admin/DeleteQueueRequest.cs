namespace Broker.Protocol.Admin;

/// <param name="Name">Of a queue, or of any other share group.</param>
/// <param name="Force">Also deletes unfinished jobs and dead letters.</param>
/// <param name="IsRetry">An earlier attempt may have deleted it, so a missing group is no error.</param>
public sealed record DeleteQueueRequest(string Name, bool Force = false, bool IsRetry = false);
