namespace Broker.Server.Security.Tls;

/// <summary>Decides when a queued handshake is no longer worth starting. A started one is finished.</summary>
/// <param name="Timeout">
/// The time for the whole login. Half of it may pass in the queue, so that the handshake at its head can finish.
/// </param>
/// <param name="IsAbandoned">Whether either side has closed the connection.</param>
internal sealed record HandshakeQueueing(TimeSpan Timeout, TimeProvider Time, Func<bool> IsAbandoned)
{
    /// <summary>Called when the broker first responds, which is after most of its work.</summary>
    public Action? Started { get; init; }
}
