using Broker.Model;
using Broker.Protocol;
using Broker.Server.Security;

namespace Broker.Server.Routing.Operations;

/// <summary>Counts a group's waiting records and consumers, without a quorum.</summary>
/// <param name="AwaitsPending">First waits briefly for open transactions and pending dead letters.</param>
internal sealed record CountCall(
    CallContext Caller, TopicId Topic, ReadPosition[] Partitions, string Group, bool AwaitsPending)
    : RoutedCall(CallKind.Count, Caller, Topic, Partitions);

/// <summary>The holder stops counting as a consumer, and keeps its locks.</summary>
internal sealed record DetachCall(
    CallContext Caller, TopicId Topic, ReadPosition[] Partitions, string Group, Guid Holder)
    : RoutedCall(CallKind.Detach, Caller, Topic, Partitions);

/// <summary>Discards the waiting messages of a transient queue, and counts them.</summary>
internal sealed record PurgeCall(CallContext Caller, TopicId Topic, ReadPosition[] Partitions)
    : RoutedCall(CallKind.Transient, Caller, Topic, Partitions);

/// <summary>
/// Checks and counts a transient queue, and in the same step closes it to messages and consumers. It fails with
/// POLICY_VIOLATION if the queue is not empty, and with NON_EMPTY_GROUP if it is in use.
/// </summary>
internal sealed record EndQueueCall(
    CallContext Caller, TopicId Topic, ReadPosition[] Partitions, bool IfUnused, bool IfEmpty)
    : RoutedCall(CallKind.Transient, Caller, Topic, Partitions);

/// <summary>The result of a count, and of a purge, an end or an append of a transient queue.</summary>
internal sealed record QueueResult(int Index, ErrorCode Error, string? Message = null)
    : PollResult(Index, Error, Message)
{
    public QueueCounts Counts { get; init; }
}

/// <param name="Bytes">Of the waiting messages' bodies. A durable queue reports them only if it limits them.</param>
internal readonly record struct QueueCounts(long Messages, long Bytes, int Consumers);
