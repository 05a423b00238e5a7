namespace Broker.Interop.Tests.Cluster;

/// <summary>
/// Who coordinates what: the leader of the partition to which a group, or a transactional id, belongs by its name.
/// </summary>
internal static class Coordinators
{
    public const string OfGroups = "__consumer_offsets";
    public const string OfTransactions = "__transaction_state";

    private const int Partitions = 50;

    /// <summary>By the hash that Java gives a string.</summary>
    public static int PartitionOf(string name, int partitions = Partitions)
    {
        int hash = name.Aggregate(0, (sum, unit) => unchecked((31 * sum) + unit));
        return (hash & int.MaxValue) % partitions;
    }
}
