using Broker.Model;

namespace Broker.Server.Partitions.Transactions;

/// <summary>
/// Permission to append to a partition in a transaction. Valid for one leader term, while that transaction is open.
/// </summary>
/// <param name="Number">The transaction number; see <see cref="Verification"/>.</param>
/// <param name="CoordinatorEpoch">The issuing coordinator's epoch. A marker from a newer one voids the token.</param>
/// <param name="After">The number of a transaction whose marker must be in the log first, or -1.</param>
internal readonly record struct TransactionToken(Term Term, long Number, int CoordinatorEpoch, long After = -1);
