namespace Broker.Protocol.Admin.Protecting;

/// <summary>A protection, and the number of topics and queues that it covers.</summary>
internal sealed record ProtectionStatus(Protection Protection, int Topics);
