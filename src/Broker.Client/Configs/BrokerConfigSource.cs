namespace Broker.Client.Configs;

/// <summary>
/// The source of a broker config, in order of precedence. The values are those of the Kafka protocol.
/// </summary>
internal enum BrokerConfigSource
{
    /// <summary>A dynamic config of this broker (<c>DYNAMIC_BROKER_CONFIG</c>).</summary>
    Broker = 2,

    /// <summary>A cluster-wide dynamic default (<c>DYNAMIC_DEFAULT_BROKER_CONFIG</c>).</summary>
    AllBrokers = 3,

    /// <summary>Set when the broker started (<c>STATIC_BROKER_CONFIG</c>).</summary>
    Configuration = 4,

    /// <summary>The built-in default (<c>DEFAULT_CONFIG</c>).</summary>
    Default = 5,
}
