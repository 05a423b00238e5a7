namespace Broker.Model.Quotas;

/// <summary>A limit that each broker enforces separately.</summary>
/// <param name="Entity">The clients that it applies to.</param>
/// <param name="Key">One of the constants of this type.</param>
/// <param name="Value">The limit; greater than 0.</param>
public sealed record ClientQuota(QuotaEntity Entity, string Key, double Value)
{
    /// <summary>Produced bytes per second.</summary>
    public const string ProducerByteRate = "producer_byte_rate";

    /// <summary>Fetched bytes per second.</summary>
    public const string ConsumerByteRate = "consumer_byte_rate";

    /// <summary>Request handling time, in percent of one thread.</summary>
    public const string RequestPercentage = "request_percentage";

    /// <summary>Partitions created or deleted per second.</summary>
    public const string ControllerMutationRate = "controller_mutation_rate";

    /// <summary>New connections per second. The only quota for IP addresses.</summary>
    public const string ConnectionCreationRate = "connection_creation_rate";
}
