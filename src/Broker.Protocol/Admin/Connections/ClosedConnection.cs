namespace Broker.Protocol.Admin.Connections;

/// <summary>A connection that was closed, or in a dry run would be.</summary>
/// <param name="Effect">What happens to the client's work, in sentences.</param>
/// <param name="ExclusiveQueues">The exclusive or temporary queues that are deleted, with their messages.</param>
internal sealed record ClosedConnection(ConnectionDescription Connection, string Effect, int ExclusiveQueues);
