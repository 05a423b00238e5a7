namespace Broker.Replication;

/// <summary>
/// The base of streams over a connection, which cannot seek and need no flush. One read and one write may run at a
/// time. The synchronous methods block on the asynchronous ones, and must not be called on an I/O thread.
/// </summary>
internal abstract class DuplexStream : Stream
{
    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Passes <see cref="PolledSocket.Expect"/> to the socket, if there is one, for the next read.</summary>
    public virtual void Expect(int bytes)
    {
    }

    public abstract override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken token = default);

    public abstract override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken token = default);

    public override async Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken token) =>
        await ReadAsync(buffer.AsMemory(offset, count), token);

    public override async Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken token) =>
        await WriteAsync(buffer.AsMemory(offset, count), token);

    public override int Read(byte[] buffer, int offset, int count) =>
        ReadAsync(buffer, offset, count, CancellationToken.None).GetAwaiter().GetResult();

    public override void Write(byte[] buffer, int offset, int count) =>
        WriteAsync(buffer, offset, count, CancellationToken.None).GetAwaiter().GetResult();

    public override Task FlushAsync(CancellationToken token) => Task.CompletedTask;

    public override void Flush()
    {
        // A completed write has been sent.
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
