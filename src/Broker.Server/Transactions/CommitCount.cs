using Broker.Model;

namespace Broker.Server.Transactions;

/// <param name="Commits">The commits that a coordinator has begun. Comparable within one term.</param>
/// <param name="IsDrained">Every one of them has failed or has all its markers.</param>
/// <param name="End">The high watermark of the coordinator's log.</param>
internal readonly record struct CommitCount(Term Term, long Commits, bool IsDrained, Offset End);
