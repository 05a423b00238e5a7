namespace Broker.MetadataQuorum;

/// <summary>
/// A stream between two voters whose pending reads and writes can be abandoned. DotNext has only one timeout for a
/// whole request, which must be long enough for a slow disk. Owns the inner stream.
/// </summary>
/// <param name="interval">
/// How often a pending operation is checked. Checks are counted, so a pause of this process adds only one interval.
/// </param>
internal abstract class VoterStream(Stream inner, TimeSpan interval, TimeProvider time) : Stream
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

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<int> read = inner.ReadAsync(buffer, abort.Token).AsTask();
        if (ExpectsData)
            await WaitAsync(read, abort);
        int count = await read;
        OnRead(buffer.Span[..count]);
        return count;
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        OnWrite(buffer.Span);
        Task write = inner.WriteAsync(buffer, abort.Token).AsTask();
        await WaitAsync(write, abort);
        await write;
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    public override void Flush() => inner.Flush();

    public override int Read(byte[] buffer, int offset, int count) => inner.Read(buffer, offset, count);

    public override void Write(byte[] buffer, int offset, int count) => inner.Write(buffer, offset, count);

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            inner.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>False while the peer may be silent for any time.</summary>
    protected abstract bool ExpectsData { get; }

    protected abstract void OnRead(ReadOnlySpan<byte> bytes);

    protected abstract void OnWrite(ReadOnlySpan<byte> bytes);

    /// <summary>Whether an operation that has been pending for this long is to fail.</summary>
    protected abstract bool Abandons(TimeSpan waited);

    // Returns or throws only after the operation has ended, because it uses the caller's buffer.
    private async Task WaitAsync(Task operation, CancellationTokenSource abort)
    {
        for (TimeSpan waited = interval; !await operation.EndsWithinAsync(interval, time); waited += interval)
        {
            if (!Abandons(waited))
                continue;
            await abort.CancelAsync();
            await Task.WhenAny(operation);
            if (!operation.IsCompletedSuccessfully)
                throw new IOException("The metadata voter is not responding.");
        }
    }
}
