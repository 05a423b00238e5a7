namespace Broker.Protocol.Admin;

/// <summary>Confirms that all configs were changed.</summary>
internal sealed record ConfigureQueueResponse;
