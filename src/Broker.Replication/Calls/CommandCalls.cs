using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Makes peer calls from an operator's command, with a broker's credentials. Each call has its own connection, which
/// the listener does not take for a session. Thread-safe.
/// </summary>
internal sealed class CommandCalls(PeerIdentity self, PeerMeshOptions options, PeerMeshEnvironment environment)
    : IDisposable
{
    private readonly PeerMeshContext _context = new(self, options, environment);

    /// <exception cref="PeerConnectionException">No broker is at the address, or it refused the connection.</exception>
    public async Task<PeerResult<TResponse>> SendAsync<TRequest, TResponse>(
        HostAndPort address, PeerCall<TRequest, TResponse> call, TRequest request, TimeSpan timeout,
        CancellationToken token)
    {
        (IPeerConnection connection, PeerIdentity peer) =
            await new PeerDialer(_context).DialAsync(BrokerId.None, address, PeerLane.Command, token);
        var calls = new PeerCalls(_context);
        var channel = new PeerChannel(connection, peer, _context, new Responses(calls));
        Task running = RunAsync(channel, calls);
        try
        {
            PeerReply reply = await calls.CallAsync(channel, call.Method, call.Request.Encode(request), timeout, token);
            return call.ResultOf(request, reply, peer.Broker, _context.Log);
        }
        finally
        {
            await channel.CloseAsync();
            await running;
        }
    }

    public void Dispose() => _context.Metrics.Dispose();

    private static async Task RunAsync(PeerChannel channel, PeerCalls calls)
    {
        await channel.RunAsync();
        calls.Lose();
    }

    private sealed class Responses(PeerCalls calls) : IPeerChannelReceiver
    {
        public void Received(PeerChannel channel, in ReceivedFrame frame)
        {
            if (frame.Kind == PeerFrameKind.Response)
                calls.Answered(frame);
            frame.Release();
        }
    }
}
