using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Groups;

/// <summary>What members of a group did in transactions, which commit what they consumed with what they sent.</summary>
internal static class GroupTransactions
{
    /// <summary>
    /// Whether the transaction was committed. One without an outcome was, if somebody has polled what it sent.
    /// </summary>
    public static bool IsCommitted(Operation transaction, History history) => transaction.Type switch
    {
        OperationType.Ok => true,
        OperationType.Info => transaction.Sends()
            .Exists(send => history.Logs[send.Key].Find(send.Value)!.HasWitness),
        _ => false,
    };
}
