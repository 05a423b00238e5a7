namespace Broker.Server.Network;

/// <summary>An address cannot be bound. The message names the listener, the address and the reason.</summary>
public sealed class ListenerException(string message, Exception cause) : Exception(message, cause);
