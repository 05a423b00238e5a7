namespace Broker.Protocol.Admin;

/// <summary>Confirms that all configs were changed.</summary>
public sealed record ConfigureQueueResponse;
