namespace Broker.Client.Administration;

/// <summary>The kinds of resources that have configs. The values are those of the Kafka protocol.</summary>
public enum ConfigResourceType
{
    Unknown = 0,
    Topic = 2,
    Broker = 4,
    BrokerLogger = 8,
    ClientMetrics = 16,
    Group = 32,
}
