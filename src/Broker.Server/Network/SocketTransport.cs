using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Broker.Replication;
using Broker.Server.Network.Splicing;

namespace Broker.Server.Network;

/// <summary>
/// A client connection on a TCP socket. It receives directly into the caller's memory, and sends with gathered writes.
/// </summary>
internal sealed class SocketTransport : IClientTransport
{
    private const int BulkBytes = 256 << 10;

    private readonly Socket _socket;
    private readonly PolledSocket _polled;
    private readonly SplicingSender _splicing;
    private volatile bool _isLast;

    /// <summary>Approximates the size of the current response, which TLS sends in small parts.</summary>
    private long _sentSinceReceive;

    public SocketTransport(Socket socket)
    {
        _socket = socket;
        IPAddress remote = ((IPEndPoint)socket.RemoteEndPoint!).Address;
        RemoteAddress = (remote.IsIPv4MappedToIPv6 ? remote.MapToIPv4() : remote).ToString();
        _polled = new PolledSocket(socket);
        _splicing = new SplicingSender(_polled, socket.SafeHandle);
    }

    public string RemoteAddress { get; }

    public bool HasUnreadData => _polled.HasUnreadData;

    public bool IsClosed
    {
        get
        {
            try
            {
                return _socket.Poll(0, SelectMode.SelectRead) && _socket.Available == 0;
            }
            catch (Exception broken) when (broken is SocketException or ObjectDisposedException)
            {
                return true;
            }
        }
    }

    public void Expect(int bytes) => _polled.Expect(bytes);

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<int> ReceiveAsync(Memory<byte> into)
    {
        Volatile.Write(ref _sentSinceReceive, 0);
        try
        {
            int count = await _polled.ReceiveAsync(into);
            _splicing.ReleaseAcknowledged();
            return count;
        }
        catch (Exception broken) when (broken is SocketException or ObjectDisposedException)
        {
            throw new ClientLostException("The connection was reset.", broken);
        }
    }

    public async ValueTask SendAsync(List<ArraySegment<byte>> segments)
    {
        long bytes = 0;
        foreach (ArraySegment<byte> segment in segments)
            bytes += segment.Count;

        // Copying a large fetch response takes milliseconds, and producers would wait that long for the I/O thread.
        // Splicing takes less than the hand-off would.
        bool splices = SplicingSender.CanSplice(segments);
        if (!splices && Interlocked.Add(ref _sentSinceReceive, bytes) >= BulkBytes
            && !Thread.CurrentThread.IsThreadPoolThread)
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }

        try
        {
            await (splices ? _splicing.SendAsync(segments) : _polled.SendAsync(segments));
        }
        catch (Exception broken) when (broken is SocketException or ObjectDisposedException)
        {
            throw new ClientLostException("The connection was reset.", broken);
        }
    }

    public void AcknowledgeNow() => LinuxTcp.AcknowledgeNow(_socket);

    public void ReleaseAcknowledged() => _splicing.ReleaseAcknowledged();

    public void BeginLast()
    {
        _isLast = true;
        LinuxTcp.Cork(_socket);
    }

    /// <summary>
    /// Disposes the socket, which ends a pending receive and send. A shutdown would leave them waiting.
    /// </summary>
    public void Abort()
    {
        if (_isLast)
        {
            LinuxTcp.EndWithWhatIsCorked(_socket);
            _polled.CloseGracefully();
        }

        Dispose();
    }

    public void Dispose()
    {
        _polled.Dispose();
        _splicing.Dispose();
    }
}
