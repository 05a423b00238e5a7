using Broker.Model;

namespace Broker.Server.Partitions.Transactions;

/// <summary>A coordinator's request to write a transaction marker to a partition.</summary>
/// <param name="Epoch">The producer epoch. The marker fences all older ones.</param>
/// <param name="Number">The transaction number.</param>
/// <param name="Term">The leader term that the coordinator expects. In any other term, the request is stale.</param>
internal readonly record struct TransactionEnd(
    ProducerId Producer, short Epoch, bool IsCommit, long Number, int CoordinatorEpoch, Term Term)
{
    /// <summary>The marker stores the number.</summary>
    public bool IsNumbered { get; init; }

    /// <summary>It is the outcome of this partition's <see cref="RetiredTransaction"/>.</summary>
    public bool IsResolved { get; init; }
}
