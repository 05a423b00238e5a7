namespace Broker.Client;

/// <summary>The hash that maps a key to a partition. All producers of a topic should use the same one.</summary>
public enum KeyHash
{
    /// <summary>The default of the Java client.</summary>
    Murmur2,

    /// <summary>The default of librdkafka and Confluent.Kafka (<c>consistent_random</c>).</summary>
    Crc32,
}
