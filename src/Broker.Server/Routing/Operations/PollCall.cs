using Broker.Model;
using Broker.Protocol;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.State;
using Broker.Server.Routing.Calls;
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

/// <summary>The result of a <see cref="PollCall"/>.</summary>
internal abstract record PollResult(int Index, ErrorCode Error, string? Message = null)
    : PartResult(Index, Error, Message)
{
    /// <summary>Each piece holds whole batches.</summary>
    public RecordBytes Records { get; init; }

    /// <summary>The offsets that a receive locked, or that a browse found unfinished.</summary>
    public IReadOnlyList<AcquiredRange> Ranges { get; init; } = [];

    /// <summary>There are records to return once they have been downloaded from remote storage.</summary>
    public bool IsDownloading { get; init; }
}

/// <summary>The result of a <see cref="LogReadCall"/>.</summary>
internal sealed record LogReadResult(int Index, ErrorCode Error, string? Message = null)
    : PollResult(Index, Error, Message)
{
    /// <summary>The first offset that the call can return.</summary>
    public long Start { get; init; } = -1;

    /// <summary>The end of the log at the call's isolation level.</summary>
    public long End { get; init; } = -1;

    public IReadOnlyList<AbortedTransaction> Aborted { get; init; } = [];
}
