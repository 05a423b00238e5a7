using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// A stream to another voter that times out only if that broker is unreachable. DotNext's own timeout cannot tell that
/// from a voter that is flushing, so a leader would lose its quorum whenever the disks are slow. Owns the inner stream.
/// </summary>
/// <param name="isInbound">The peer sends the requests, and may be silent between two of them for any time.</param>
internal sealed class VoterStream(
    Stream inner, BrokerId peer, TimeSpan timeout, QuorumEnvironment environment, bool isInbound = false) : Stream
{
    private bool _isReceiving;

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
        if (_isReceiving || !isInbound)
            await WaitAsync(read, abort);
        _isReceiving = true;
        return await read;
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _isReceiving = false;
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

    // Returns or throws only after the operation has ended, because it uses the caller's buffer.
    private async Task WaitAsync(Task operation, CancellationTokenSource abort)
    {
        while (!operation.IsCompleted && !await EndsWithinAsync(operation, timeout / 2))
        {
            Task<bool> reachable = IsReachableAsync();
            if (await EndsWithinAsync(operation, timeout / 2) || (reachable.IsCompletedSuccessfully && await reachable))
                continue;
            await abort.CancelAsync();
            await Task.WhenAny(operation);
            if (!operation.IsCompletedSuccessfully)
                throw new IOException($"Metadata voter {peer} is not responding.");
        }
    }

    private async Task<bool> EndsWithinAsync(Task operation, TimeSpan time)
    {
        var expired = new TaskCompletionSource();
        using (environment.Time.CreateTimer(_ => expired.SetResult(), null, time, Timeout.InfiniteTimeSpan))
            await Task.WhenAny(operation, expired.Task);
        return operation.IsCompleted;
    }

    private async Task<bool> IsReachableAsync() => await environment.Channel.CallAsync(
        peer, PeerCodec.Question(PeerQuestion.Standing), timeout / 2, CancellationToken.None) is { IsEmpty: false };
}
