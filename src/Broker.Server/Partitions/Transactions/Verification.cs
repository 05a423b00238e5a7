namespace Broker.Server.Partitions.Transactions;

/// <summary>What a coordinator says of a producer that wants to write to a partition.</summary>
/// <param name="Fault">None: its transaction is open and holds the partition.</param>
/// <param name="Number">Of that transaction: it goes up with every one of a producer.</param>
internal readonly record struct Verification(PartitionFault Fault, long Number, int CoordinatorEpoch)
{
    public PriorTransaction? Prior { get; init; }

    public static Verification Refuse(PartitionFault fault) => new(fault, -1, -1);
}

/// <summary>The producer's previous transaction: it is decided, but its marker may not have arrived yet.</summary>
internal sealed record PriorTransaction(long Number, bool IsCommit);
