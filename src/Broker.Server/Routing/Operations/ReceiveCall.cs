using Broker.Model;
using Broker.Protocol;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.State;
using Broker.Server.Routing.Calls;
using Broker.Server.Security;

namespace Broker.Server.Routing.Operations;

/// <summary>Locks records for a group's member, the holder. With a limit of 0, it only attaches it.</summary>
/// <param name="HoldsLocks">The locks last until a <see cref="ReleaseLocksCall"/> or the end of the lane.</param>
internal sealed record ReceiveCall(
    CallContext Caller, TopicId Topic, ReadPosition[] Partitions, string Group, Guid Holder, bool HoldsLocks)
    : PollCall(CallKind.Receive, Caller, Topic, Partitions)
{
    public string? Selector { get; init; }

    public ConsumerTraits Traits { get; init; }

    /// <summary>The consumer's priority.</summary>
    public int Priority { get; init; }

    /// <summary>Takes ownership of a result that arrives after the call was abandoned. Not serialized.</summary>
    public Action<RoutedResult>? Unclaimed { get; init; }
}

/// <summary>Creates a share group's state in the partitions, by a receive that unlocks its record again.</summary>
internal sealed record SubscribeCall(
    CallContext Caller, TopicId Topic, ReadPosition[] Partitions, string Group, Guid Holder)
    : RoutedCall(CallKind.Subscribe, Caller, Topic, Partitions)
{
    public ReceiveCall AsReceive() =>
        new(Caller, Topic, Partitions, Group, Holder, HoldsLocks: false) { Limits = new(1, 1, TimeSpan.Zero) };
}

/// <summary>Acknowledges records that the holder has locked in one partition.</summary>
internal sealed record AcknowledgeCall(
    CallContext Caller, TopicId Topic, ReadPosition[] Partitions, string Group, Guid Holder,
    IReadOnlyList<Acknowledgement> Acknowledgements, TransactionClaim? Transaction = null)
    : RoutedCall(CallKind.Acknowledge, Caller, Topic, Partitions);

/// <summary>Lists all records that a session holds in one partition, for a new leader.</summary>
internal sealed record ClaimLocksCall(
    CallContext Caller, TopicId Topic, ReadPosition[] Partitions, string Group, Guid Holder,
    IReadOnlyList<Acknowledgement> Held) : RoutedCall(CallKind.ClaimLocks, Caller, Topic, Partitions);

/// <summary>Releases the holder's session locks in all partitions of one broker.</summary>
internal sealed record ReleaseLocksCall(CallContext Caller, Guid Holder)
    : RoutedCall(CallKind.ReleaseLocks, Caller, default, []);

/// <summary>The result of a <see cref="ReceiveCall"/> or <see cref="SubscribeCall"/>.</summary>
internal sealed record ReceiveResult(int Index, ErrorCode Error, string? Message = null)
    : PollResult(Index, Error, Message)
{
    /// <summary>Its one record may have crashed a consumer, so the session must hold no other.</summary>
    public bool IsIsolated { get; init; }

    public int LockDurationMs { get; init; }
}
