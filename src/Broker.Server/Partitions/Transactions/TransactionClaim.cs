using Broker.Model;

namespace Broker.Server.Partitions.Transactions;

/// <summary>The transaction in which a producer claims to write.</summary>
/// <param name="Joins">
/// The write adds the partition to the transaction, and starts that if needed (KIP-890, part 2). Otherwise the producer
/// must have added the partition already.
/// </param>
internal readonly record struct TransactionClaim(string Id, ProducerId Producer, short Epoch, bool Joins);
