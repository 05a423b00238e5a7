namespace Broker.Protocol.Admin;

/// <summary>Requests the AMQP and HTTP consumers of a share group, and its number of dead letters.</summary>
internal sealed record QueueUsageRequest(string Group)
{
    /// <summary>Requests only the consumers, which costs less.</summary>
    public bool OnlyConsumers { get; init; }
}
