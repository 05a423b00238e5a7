using System.Buffers.Binary;
using System.Net.Sockets;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Server.Tests.Security.Authentication;

/// <summary>A connection that sends exactly what a test gives it.</summary>
internal sealed class RawClient(HostAndPort address) : IDisposable
{
    private readonly TcpClient _tcp = new(address.Host, address.Port);

    public Task<byte[]?> SendAsync(IRequest request, short version)
    {
        using var writer = new ProtocolWriter();
        Frame.WriteRequest(writer, RequestHeader.For(request.ApiKey, version, 1, "raw"), request);
        return SendAsync(writer.ToArray());
    }

    /// <summary>The response frame, or null if the broker closed the connection.</summary>
    public async Task<byte[]?> SendAsync(byte[] bytes)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(25));
        try
        {
            byte[] length = new byte[4];
            await _tcp.GetStream().WriteAsync(bytes, limit.Token);
            await _tcp.GetStream().ReadExactlyAsync(length, limit.Token);
            byte[] frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
            await _tcp.GetStream().ReadExactlyAsync(frame, limit.Token);
            return frame;
        }
        catch (IOException)
        {
            return null;
        }
    }

    public void Dispose() => _tcp.Dispose();
}
