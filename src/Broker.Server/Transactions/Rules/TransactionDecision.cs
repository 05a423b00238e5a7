using Broker.Protocol;

namespace Broker.Server.Transactions.Rules;

/// <summary>The result of a request: the state to write first, if any, and the error code to return.</summary>
/// <param name="Error">Returned once <paramref name="Next"/> is committed.</param>
/// <param name="Next">Null if nothing has to be written.</param>
internal readonly record struct TransactionDecision(ErrorCode Error, TransactionState? Next)
{
    /// <summary>The rule needs an unused producer id, and must be called again with one.</summary>
    public bool NeedsProducerId { get; init; }

    public static TransactionDecision Refuse(ErrorCode error) => new(error, null);

    public static TransactionDecision Write(TransactionState next) => new(ErrorCode.None, next);
}
