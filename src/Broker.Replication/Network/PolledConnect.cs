using System.Net;
using System.Net.Sockets;

namespace Broker.Replication;

/// <summary>
/// Connects a socket on the <see cref="SocketPoller"/>. After the socket's own ConnectAsync, the runtime's poller would
/// keep watching it, and wake three more threads for everything that it receives.
/// </summary>
internal sealed class PolledConnect : IPolled
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Leaves the socket non-blocking.</summary>
    /// <exception cref="SocketException">The connection failed.</exception>
    public static async Task ConnectAsync(Socket socket, IPEndPoint endPoint, CancellationToken token)
    {
        token.ThrowIfCancellationRequested();
        socket.Blocking = false;
        try
        {
            socket.Connect(endPoint);
            return;
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.WouldBlock)
        {
            // The connection is in progress.
        }

        (var connect, int descriptor) = (new PolledConnect(), (int)socket.Handle);
        long key = SocketPoller.Shared.Add(descriptor, connect);
        try
        {
            await connect._ended.Task.OrCancelledAsync(token);
        }
        finally
        {
            SocketPoller.Shared.Remove(descriptor, key);
        }

        if (socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is int error and not 0)
            throw new SocketException(error);

        // The socket checks the connection once more before it has endpoints.
        if (!socket.Connected)
            throw new SocketException((int)SocketError.ConnectionReset);
    }

    public void Notify(bool isReadable, bool isWritable, bool hasEnded) => _ended.TrySetResult();
}
