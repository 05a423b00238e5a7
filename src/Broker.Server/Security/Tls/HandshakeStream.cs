using Broker.Replication;

namespace Broker.Server.Security.Tls;

/// <summary>
/// The stream that a TLS handshake runs on. Signing and validating take milliseconds, so the steps between two reads
/// run on the thread pool, never on an I/O thread, and each step takes one of a port's few permits (turns). Thousands
/// of reconnecting clients therefore cannot fill the pool ahead of Raft's timers, and a handshake that waits for its
/// client holds no permit. After the handshake the stream only forwards.
/// </summary>
/// <param name="rank">The order of arrival, so that the steps of a started handshake precede new handshakes.</param>
internal sealed class HandshakeStream(Stream inner, Turns turns, long rank = 0) : DuplexStream
{
    private bool _hasTurn;
    private bool _hasStarted;
    private bool _hasEnded;

    /// <summary>Null if only the token of <see cref="RunAsync"/> ends the wait for a turn.</summary>
    public HandshakeQueueing? Queueing { get; init; }

    /// <summary>Cancelled when a handshake that has not started may no longer wait.</summary>
    public CancellationToken Overdue { get; init; }

    /// <summary>Runs the handshake, which must use this stream for one operation at a time.</summary>
    public async Task RunAsync(Func<Task> handshake, CancellationToken token)
    {
        // Leaves the caller's run queue for all the steps.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            await EnterAsync(token);
            await handshake();
        }
        finally
        {
            _hasEnded = true;
            Leave();
        }
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken token = default) =>
        _hasEnded ? inner.ReadAsync(buffer, token) : ReadStepAsync(buffer, token);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken token = default)
    {
        if (!_hasStarted)
        {
            _hasStarted = true;
            Queueing?.Started?.Invoke();
        }

        ValueTask writing = inner.WriteAsync(buffer, token);
        return _hasEnded || writing.IsCompleted ? writing : WaitForWriteAsync(writing, token);
    }

    /// <summary>Only the alert of a failed handshake is written this way. It is best effort and never blocks.</summary>
    public override void Write(byte[] buffer, int offset, int count) =>
        _ = SendAlertAsync(buffer[offset..(offset + count)]);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            inner.Dispose();
        base.Dispose(disposing);
    }

    private async ValueTask<int> ReadStepAsync(Memory<byte> buffer, CancellationToken token)
    {
        Leave();
        int count = await inner.ReadAsync(buffer, token);

        // An empty read only waits for data, and at the end of the stream there is nothing to compute.
        if (count > 0)
            await EnterAsync(token);
        return count;
    }

    private async ValueTask WaitForWriteAsync(ValueTask writing, CancellationToken token)
    {
        Leave();
        await writing;
        await EnterAsync(token);
    }

    private async Task EnterAsync(CancellationToken token)
    {
        token.ThrowIfCancellationRequested();
        bool mayBeDropped = !_hasStarted && Queueing is not null;
        if (!turns.TryEnter())
            await (mayBeDropped ? WaitUntilOverdueAsync(token) : turns.EnterAsync(rank, token));
        _hasTurn = true;

        // Moves to the end of the pool's global queue. Otherwise the thread that woke this step would run it ahead of
        // all queued work.
        await Task.Yield();
        if (mayBeDropped && Queueing!.IsAbandoned())
            throw new EndOfStreamException("the connection was closed before its TLS handshake started");
    }

    private async Task WaitUntilOverdueAsync(CancellationToken token)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(token, Overdue);
        try
        {
            await turns.EnterAsync(rank, either.Token);
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            throw new IOException(
                "too many TLS handshakes are waiting for CPU time, so the client must connect again; if this lasts, "
                + "give the broker more CPU, or use an ECDSA certificate");
        }
    }

    private void Leave()
    {
        if (!_hasTurn)
            return;

        _hasTurn = false;
        turns.Leave();
    }

    private async Task SendAlertAsync(byte[] alert)
    {
        try
        {
            await inner.WriteAsync(alert);
        }
        catch (Exception)
        {
            // Each transport fails in its own way, and the connection is being closed anyway.
        }
    }
}
