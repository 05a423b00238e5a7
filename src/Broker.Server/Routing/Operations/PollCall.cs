using Broker.Model;
using Broker.Server.Security;

namespace Broker.Server.Routing.Operations;

/// <summary>A call that returns records.</summary>
internal abstract record PollCall(CallKind Kind, CallContext Caller, TopicId Topic, ReadPosition[] Partitions)
    : RoutedCall(Kind, Caller, Topic, Partitions)
{
    public PollLimits Limits { get; init; }
}

/// <param name="Wait">How long the leader waits if it has no records.</param>
internal readonly record struct PollLimits(int MaxRecords, int MaxBytes, TimeSpan Wait);

/// <summary>Reads from each partition's offset, and locks nothing.</summary>
internal abstract record LogReadCall(
    CallKind Kind, CallContext Caller, TopicId Topic, ReadPosition[] Partitions, bool ReadCommitted)
    : PollCall(Kind, Caller, Topic, Partitions);

internal sealed record ReadCall(CallContext Caller, TopicId Topic, ReadPosition[] Partitions, bool ReadCommitted)
    : LogReadCall(CallKind.Read, Caller, Topic, Partitions, ReadCommitted);

/// <summary>Reads the records that are available to a share group.</summary>
internal sealed record BrowseCall(
    CallContext Caller, TopicId Topic, ReadPosition[] Partitions, bool ReadCommitted, string Group)
    : LogReadCall(CallKind.Browse, Caller, Topic, Partitions, ReadCommitted);
