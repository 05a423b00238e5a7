using Broker.Model;

namespace Broker.Server.Partitions.Transactions;

/// <summary>An aborted transaction, whose records read_committed consumers must not see.</summary>
/// <param name="First">The offset of its first record in this partition.</param>
/// <param name="Last">The offset of its marker.</param>
/// <param name="LastStable">
/// The last stable offset after this marker: the start of the first open transaction, or the next offset if none was
/// open. Every transaction that is aborted later starts at or after it.
/// </param>
internal readonly record struct AbortedTransaction(ProducerId Producer, Offset First, Offset Last, Offset LastStable);
