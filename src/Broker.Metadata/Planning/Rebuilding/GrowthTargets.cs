namespace Broker.Metadata;

/// <summary>The replication factors that topics would get by default if they were created now.</summary>
/// <param name="Offsets">Also of the schema registry's topic.</param>
internal readonly record struct GrowthTargets(int Topics, int Offsets, int Transactions)
{
    /// <summary>The replicas up to which a topic grows. A higher default applies only to new topics.</summary>
    public int Of(string topic) => Math.Min(DefaultReplication.SafeFactor, topic switch
    {
        InternalTopics.ConsumerOffsets or InternalTopics.Schemas => Offsets,
        InternalTopics.TransactionState => Transactions,
        _ => Topics,
    });
}
