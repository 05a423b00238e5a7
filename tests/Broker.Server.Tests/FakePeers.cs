using Broker.Model;
using Broker.Replication;
using Xunit;

namespace Broker.Server.Tests;

/// <summary>Peers that serve one call in memory. Requests and responses pass through its codecs.</summary>
internal abstract class FakePeers<TIn, TOut>(PeerCall<TIn, TOut> served) : IPeerSender
{
    public async ValueTask<PeerResult<TResponse>> SendAsync<TRequest, TResponse>(
        BrokerId peer, PeerCall<TRequest, TResponse> peerCall, TRequest request, TimeSpan timeout,
        CancellationToken token)
    {
        Assert.Same(served, peerCall);
        PeerResult<TOut> got = await ServeAsync(peer, served.Request.Decode(peerCall.Request.Encode(request)), token);
        return new(got.Status, got.IsOk ? peerCall.Response.Decode(served.Response.Encode(got.Value!)) : default);
    }

    protected abstract ValueTask<PeerResult<TOut>> ServeAsync(BrokerId peer, TIn request, CancellationToken token);
}
