namespace Broker.Server.Transactions.Log;

/// <summary>A decoded record of __transaction_state.</summary>
/// <param name="State">Null in a tombstone.</param>
internal sealed record TransactionRecord(string Id, TransactionState? State);
