namespace Broker.Server;

/// <summary>The cluster rejects this broker as it was started. The message gives the reason and the remedy.</summary>
public sealed class RefusedByClusterException(string message, Exception? inner = null) : Exception(message, inner);
