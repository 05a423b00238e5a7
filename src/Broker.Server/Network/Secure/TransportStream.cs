using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Broker.Server.Network.Secure;

/// <summary>A client transport as an asynchronous stream. Aborting the transport cancels its operations.</summary>
internal sealed class TransportStream(IClientTransport transport) : Stream
{
    private readonly List<ArraySegment<byte>> _segment = [default];

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        transport.ReceiveAsync(buffer);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _segment[0] = MemoryMarshal.TryGetArray(buffer, out ArraySegment<byte> array) ? array : buffer.ToArray();
        await transport.SendAsync(_segment);
        _segment[0] = default;
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
        // Nothing is buffered.
    }

    /// <summary>Only the alert of a failed handshake is written this way. It is best effort and never blocks.</summary>
    public override void Write(byte[] buffer, int offset, int count) =>
        _ = SendAlertAsync(buffer[offset..(offset + count)]);

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private async Task SendAlertAsync(byte[] alert)
    {
        try
        {
            await transport.SendAsync([alert]);
        }
        catch (ClientLostException)
        {
            // The connection is being closed anyway.
        }
    }
}
