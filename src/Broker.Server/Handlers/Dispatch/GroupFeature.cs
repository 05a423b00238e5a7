namespace Broker.Server.Handlers.Dispatch;

/// <summary>The fixed Kafka feature by which clients and tools detect the consumer protocol (KIP-848).</summary>
internal static class GroupFeature
{
    public const string Name = "group.version";
    public const short ConsumerProtocol = 1;
}
