namespace Broker.Server.Partitions.Transactions;

/// <summary>The coordinator's response on whether a producer may write to a partition.</summary>
/// <param name="Fault">None if the producer's transaction is open and includes the partition.</param>
/// <param name="Number">The transaction number, which increases with each transaction of a producer.</param>
internal readonly record struct Verification(PartitionFault Fault, long Number, int CoordinatorEpoch)
{
    public PriorTransaction? Prior { get; init; }

    public static Verification Refuse(PartitionFault fault) => new(fault, -1, -1);
}

/// <summary>The producer's previous transaction: it is decided, but its marker may not have arrived yet.</summary>
internal sealed record PriorTransaction(long Number, bool IsCommit);
