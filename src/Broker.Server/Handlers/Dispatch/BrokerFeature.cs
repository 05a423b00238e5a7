using Broker.Metadata;

namespace Broker.Server.Handlers.Dispatch;

/// <summary>
/// The cluster's feature level as a Kafka feature (KIP-584). It has its own name, because the levels of
/// metadata.version describe the capabilities of Kafka's brokers.
/// </summary>
internal static class BrokerFeature
{
    public const string Name = "broker.version";
    public const short Oldest = FeatureLevel.Floor;
    public const short Newest = FeatureLevel.Newest;
}
