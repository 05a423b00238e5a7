namespace Broker.Client.Administration;

/// <summary>The kinds of resources that have configs, with Kafka's numbers.</summary>
public enum ConfigResourceType
{
    Unknown = 0,
    Topic = 2,
    Broker = 4,
    BrokerLogger = 8,
    ClientMetrics = 16,
    Group = 32,
}
