namespace Broker.Server.Handlers.Dispatch;

/// <summary>
/// The Kafka feature by which clients and tools detect the consumer protocol (KIP-848). It is derived from the
/// cluster's feature level, and cannot be updated directly.
/// </summary>
internal static class GroupFeature
{
    public const string Name = "group.version";
    public const short ConsumerProtocol = 1;
}
