using Broker.Model;

namespace Broker.Server.Partitions.Transactions;

/// <summary>Verifies a transaction with its coordinator, on whichever broker that runs. Any thread.</summary>
internal interface ITransactionVerifier
{
    /// <summary>Completes within a few seconds, with Busy if the coordinator was unavailable.</summary>
    Task<Verification> VerifyAsync(TransactionClaim claim, PartitionId partition);
}
