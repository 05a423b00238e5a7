using Broker.Model;

namespace Broker.Replication;

/// <summary>Sends calls to other brokers. Thread-safe.</summary>
internal interface IPeerSender
{
    /// <summary>
    /// Queues the request before it first yields, and waits for the response. The outcome is a value; only the token's
    /// cancellation throws. A broker is not its own peer.
    /// </summary>
    ValueTask<PeerResult<TResponse>> SendAsync<TRequest, TResponse>(
        BrokerId peer, PeerCall<TRequest, TResponse> peerCall, TRequest request, TimeSpan timeout,
        CancellationToken token);
}
