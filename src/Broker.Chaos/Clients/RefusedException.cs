namespace Broker.Chaos.Clients;

/// <summary>What was asked for was certainly not done, and never will be.</summary>
internal sealed class RefusedException(string message, Exception? cause = null) : Exception(message, cause);
