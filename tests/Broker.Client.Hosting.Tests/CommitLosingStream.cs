using System.Buffers.Binary;
using System.Net.Sockets;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Hosting.Tests;

/// <summary>A connection that delivers every EndTxn request, and breaks when its response arrives.</summary>
internal sealed class CommitLosingStream(Socket socket, Action lost) : NetworkStream(socket, ownsSocket: true)
{
    private volatile bool _hasEnded;

    public static async Task<Stream> OpenAsync(HostAndPort address, Action lost, CancellationToken token)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(address.Host, address.Port, token);
        return new CommitLosingStream(socket, lost);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _hasEnded |= buffer.Length > 6
            && (ApiKey)BinaryPrimitives.ReadInt16BigEndian(buffer.Span[4..]) == ApiKey.EndTxn;
        return base.WriteAsync(buffer, cancellationToken);
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int count = await base.ReadAsync(buffer, cancellationToken);
        if (!_hasEnded)
            return count;
        lost();
        throw new IOException("The response is lost.");
    }
}
