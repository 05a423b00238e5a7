using Broker.Model;
using Broker.Protocol;
using Broker.Server.Queues;
using Broker.Server.Queues.Transient;

namespace Broker.Server.Monitoring;

internal sealed record QueuePart(Guid Queue, int Partition);

/// <param name="Ready">Includes the delayed messages, and those that back off.</param>
internal sealed record QueueDepth(long Ready, long Unacknowledged, int Consumers);

/// <summary>Counts the messages of the queues that this broker leads or owns. It is not a use. Thread-safe.</summary>
internal sealed class QueueDepths(ShareReplicas replicas, TransientQueues transient)
{
    /// <summary>A result is null if this broker does not serve the part.</summary>
    public QueueDepth?[] Read(QueuePart[] parts) => Array.ConvertAll(parts, Read);

    private QueueDepth? Read(QueuePart part)
    {
        SharePartition? share = replicas.Find(new(new TopicId(part.Queue), part.Partition)) is { } replica
            ? Array.Find(replica.Led(), each => each.IsQueue)
            : transient.Find(new(part.Queue))?.Share;
        return share?.Describe() is { Error: ErrorCode.None, StartOffset: >= 0 } state
            ? new(
                Math.Max(0, state.Backlog - state.InFlight - state.PendingDeadLetters), state.InFlight,
                share.Consumers.Count())
            : null;
    }
}
