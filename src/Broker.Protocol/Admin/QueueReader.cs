namespace Broker.Protocol.Admin;

/// <summary>Another group that keeps a queue's finished jobs on disk, because it has not read them.</summary>
/// <param name="Group">Null if the caller may neither describe the group nor delete the queue.</param>
/// <param name="Jobs">In the partitions where it is the slowest reader.</param>
internal sealed record QueueReader(string? Group, long Jobs);
