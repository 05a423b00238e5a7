using Broker.Model;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Transactions.Ending;

/// <summary>A coordinator's request to a partition's leader to write a transaction marker.</summary>
/// <param name="Term">The partition leader's term, as the coordinator knows it.</param>
/// <param name="Number">See <see cref="TransactionState.Number"/>.</param>
internal sealed record MarkerRequest(
    PartitionId Partition,
    int Term,
    long Producer,
    short Epoch,
    bool IsCommit,
    long Number,
    int CoordinatorEpoch)
{
    public bool IsNumbered { get; init; }

    public TransactionEnd ToEnd() =>
        new(new ProducerId(Producer), Epoch, IsCommit, Number, CoordinatorEpoch, new Term(Term))
        {
            IsNumbered = IsNumbered,
        };
}
