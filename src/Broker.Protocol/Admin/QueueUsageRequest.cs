namespace Broker.Protocol.Admin;

/// <summary>Requests the AMQP and HTTP consumers of a share group, and its number of dead letters.</summary>
public sealed record QueueUsageRequest(string Group);
