namespace Broker.Client;

/// <summary>
/// The acknowledgement that a producer requires before a record counts as sent (Kafka's <c>acks</c>).
/// </summary>
public enum Acks : short
{
    /// <summary><c>acks=0</c>: no acknowledgement. The record may be lost, and its offset is unknown.</summary>
    None = 0,

    /// <summary><c>acks=1</c>: the leader has flushed the record. It may be lost if the leader fails.</summary>
    Leader = 1,

    /// <summary>
    /// <c>acks=all</c>: a majority of the replicas, and at least <c>min.insync.replicas</c>, have flushed the record. A
    /// topic with <c>broker.durability=relaxed</c> acknowledges before it flushes.
    /// </summary>
    All = -1,
}
