using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Broker.Replication;

/// <summary>
/// A <see cref="PolledSocket"/> as a stream that owns it. Failures are <see cref="IOException"/>s with the socket's
/// error inside. Cancelling a write that waits closes the connection, because a part of it may have been sent.
/// </summary>
internal sealed class PolledStream(PolledSocket socket) : DuplexStream
{
    private readonly List<ArraySegment<byte>> _segment = [default];
    private volatile bool _isDisposed;

    public override void Expect(int bytes) => socket.Expect(bytes);

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken token = default)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        try
        {
            return await socket.ReceiveAsync(buffer, token);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            throw new IOException(failure.Message, failure);
        }
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken token = default)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        token.ThrowIfCancellationRequested();
        _segment[0] = MemoryMarshal.TryGetArray(buffer, out ArraySegment<byte> array) ? array : buffer.ToArray();
        try
        {
            ValueTask sending = socket.SendAsync(_segment);
            using CancellationTokenRegistration close = sending.IsCompleted
                ? default
                : token.UnsafeRegister(static waiting => ((PolledSocket)waiting!).Dispose(), socket);
            await sending;
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            token.ThrowIfCancellationRequested();
            throw new IOException(failure.Message, failure);
        }
        finally
        {
            _segment[0] = default;
        }
    }

    // A reset could discard the last write, such as the response after which a tunnel closes.
    protected override void Dispose(bool disposing)
    {
        _isDisposed = true;
        if (disposing)
            socket.ShutDownAndClose();
        base.Dispose(disposing);
    }
}
