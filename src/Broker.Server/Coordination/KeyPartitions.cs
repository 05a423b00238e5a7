namespace Broker.Server.Coordination;

/// <summary>Maps a group id or transactional id to its partition of the coordinator topic.</summary>
internal static class KeyPartitions
{
    /// <summary>Uses Java's <c>String.hashCode</c> over the UTF-16 code units, as Kafka does.</summary>
    public static int Of(string key, int partitions)
    {
        int hash = 0;
        foreach (char unit in key)
            hash = unchecked((31 * hash) + unit);
        return (hash & int.MaxValue) % partitions;
    }
}
