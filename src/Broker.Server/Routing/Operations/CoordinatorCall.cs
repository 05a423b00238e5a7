using Broker.Protocol;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Routing.Calls;
using Broker.Server.Security;

namespace Broker.Server.Routing.Operations;

/// <summary>A call to a coordinator. Its topic and partition are set when it is routed.</summary>
/// <param name="Key">The group or transactional id, which selects the partition.</param>
internal abstract record CoordinatorCall(CallKind Kind, CallContext Caller, string Key)
    : RoutedCall(Kind, Caller, default, []);

/// <summary>Fences the id's earlier producers, and returns a new producer id and epoch.</summary>
internal sealed record InitTransactionCall(CallContext Caller, TransactionClaim Claim, TimeSpan TransactionTimeout)
    : CoordinatorCall(CallKind.InitTransaction, Caller, Claim.Id);

internal sealed record EndTransactionCall(CallContext Caller, TransactionClaim Claim, bool Commits)
    : CoordinatorCall(CallKind.EndTransaction, Caller, Claim.Id);

/// <summary>Returns the topics of a share group.</summary>
internal sealed record DescribeGroupCall(CallContext Caller, string Group)
    : CoordinatorCall(CallKind.DescribeGroup, Caller, Group);

internal sealed record DeleteGroupCall(CallContext Caller, string Group)
    : CoordinatorCall(CallKind.DeleteGroup, Caller, Group);

/// <summary>The result of an <see cref="InitTransactionCall"/> or <see cref="EndTransactionCall"/>.</summary>
internal sealed record TransactionResult(int Index, ErrorCode Error, string? Message = null)
    : PartResult(Index, Error, Message)
{
    /// <summary>The producer id and epoch of the next transaction.</summary>
    public TransactionClaim? Next { get; init; }
}

/// <summary>The result of a <see cref="DescribeGroupCall"/>.</summary>
internal sealed record DescribeGroupResult(int Index, ErrorCode Error, string? Message = null)
    : PartResult(Index, Error, Message)
{
    public string[] Topics { get; init; } = [];

    /// <summary>The number of Kafka members, or -1 if it is unknown.</summary>
    public long Members { get; init; } = -1;
}
