using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Broker.Model;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.MetadataQuorum.Tests;

public sealed class InboundStreamTests
{
    private static readonly QuorumEnvironment Environment =
        new(null!, null!, TimeProvider.System, new Random(1), NullLoggerFactory.Instance);

    [Fact]
    public async Task Pings_get_a_response_and_only_other_requests_are_returned()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var peer = new TcpClient();
        await peer.ConnectAsync((IPEndPoint)listener.LocalEndpoint, token);
        using TcpClient accepted = await listener.AcceptTcpClientAsync(token);
        await using var stream = new InboundStream(
            accepted.GetStream(), new BrokerId(2), TimeSpan.FromMinutes(1), Environment);
        byte[] received = new byte[64];
        byte[] barrier = [VoterWire.Ping.Span[0], 7, 0, 0, 0, 0, 0, 0, 0];

        Task<int> read = stream.ReadAsync(received, token).AsTask();
        for (int ping = 0; ping < 3; ping++)
        {
            await peer.GetStream().WriteAsync(VoterWire.Ping, token);
            Task response = peer.GetStream().ReadExactlyAsync(new byte[VoterWire.ResponseSize], token).AsTask();
            Assert.Same(response, await Task.WhenAny(response, read));
        }

        await peer.GetStream().WriteAsync(barrier, token);

        Assert.Equal(barrier, received[..await read]);
    }

    [Fact]
    public async Task A_peer_may_be_silent_before_a_request_but_not_within_it()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        var pipe = new Pipe();
        TimeSpan timeout = TimeSpan.FromMilliseconds(4);
        await using var stream = new InboundStream(pipe.Reader.AsStream(), new BrokerId(2), timeout, Environment);

        Task first = stream.ReadExactlyAsync(new byte[1], token).AsTask();
        await Task.Delay(20 * timeout, token);
        await pipe.Writer.WriteAsync(new byte[1], token);
        await first;

        await Assert.ThrowsAsync<IOException>(() => stream.ReadExactlyAsync(new byte[1], token).AsTask());
    }
}
