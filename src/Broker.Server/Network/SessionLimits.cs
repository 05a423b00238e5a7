namespace Broker.Server.Network;

/// <summary>The limits on a connection's pipelining.</summary>
/// <param name="MaxInFlight">Requests that have started and whose responses have not been sent.</param>
/// <param name="MaxResponseBytes">The bytes of completed responses that have not been sent.</param>
internal readonly record struct SessionLimits(int MaxInFlight, int MaxResponseBytes);
