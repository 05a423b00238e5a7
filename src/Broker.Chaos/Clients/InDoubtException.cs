namespace Broker.Chaos.Clients;

/// <summary>Nobody knows whether it was done. The client that was asked is thrown away.</summary>
internal sealed class InDoubtException(string message, Exception? cause = null) : Exception(message, cause);
