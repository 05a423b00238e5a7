using System.Runtime.CompilerServices;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// The stream beneath TLS, which reads and writes about one record per call. This one turns many such calls into one
/// call of the transport. It holds a buffer only while that has bytes in it, so an idle connection holds none.
/// </summary>
/// <param name="hasUnreadData">Whether a read of the transport would return bytes without waiting for the peer.</param>
internal sealed class TlsRecordBuffer(Stream transport, Func<bool> hasUnreadData) : DuplexStream
{
    private const int MaxReadBytes = 256 << 10;

    /// <summary>The largest encrypted record that TLS 1.2 allows, with its header.</summary>
    private const int MaxRecordBytes = (18 << 10) + 5;

    // Reading can make TLS write too, to respond to a handshake message. So the output has two writers.
    private readonly Lock _outputGate = new();
    private readonly Turns _sending = new(1);
    private SharedBuffer? _output;
    private int _outputLength;

    /// <summary>The expected size of the batch that is being collected; zero between batches.</summary>
    private int _batchBytes;

    private SharedBuffer? _input;
    private int _inputFrom;
    private int _inputTo;

    /// <summary>
    /// How many decrypted bytes the current reader has space for. Reading ahead stops a record short of that, since TLS
    /// may hold the start of one. The input buffer is therefore empty before the reader's is full, and a reader that
    /// then pauses keeps no memory outside its budget.
    /// </summary>
    public int Wanted { get; set; }

    /// <summary>How many decrypted bytes the current reader knows to follow.</summary>
    public int Expected { get; set; }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken token = default)
    {
        if (_input is not null)
            return ValueTask.FromResult(TakeInput(_input, buffer.Span));

        // TLS reads only when it has returned all complete records, and no record is shorter than its content.
        (transport as DuplexStream)?.Expect(Expected - MaxRecordBytes);
        int ahead = Math.Min(Wanted - MaxRecordBytes, MaxReadBytes);
        return !buffer.IsEmpty && ahead > buffer.Length && hasUnreadData()
            ? ReadAheadAsync(buffer, ahead, token)
            : transport.ReadAsync(buffer, token);
    }

    /// <summary>Completes at once during a batch, and otherwise when the bytes have been sent.</summary>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken token = default)
    {
        lock (_outputGate)
        {
            Append(buffer.Span);
            if (_batchBytes > 0)
                return ValueTask.CompletedTask;
        }

        return SendAsync(token);
    }

    /// <summary>Collects writes until <see cref="EndBatchAsync"/>. The caller must not wait in between.</summary>
    public void BeginBatch(int expectedBytes)
    {
        lock (_outputGate)
            _batchBytes = expectedBytes;
    }

    public ValueTask EndBatchAsync(CancellationToken token)
    {
        lock (_outputGate)
            _batchBytes = 0;
        return SendAsync(token);
    }

    // An operation in flight may still use the buffers, so they are left to the garbage collector.
    protected override void Dispose(bool disposing)
    {
        if (disposing)
            transport.Dispose();
        base.Dispose(disposing);
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<int> ReadAheadAsync(Memory<byte> buffer, int ahead, CancellationToken token)
    {
        // Always the same size, so that the pool returns a buffer that is still in the CPU's cache.
        SharedBuffer input = SharedBuffer.Rent(MaxReadBytes);
        try
        {
            _inputTo = await transport.ReadAsync(input.Memory[..ahead], token);
        }
        catch
        {
            input.Release();
            throw;
        }

        (_input, _inputFrom) = (input, 0);
        return TakeInput(input, buffer.Span);
    }

    private int TakeInput(SharedBuffer input, Span<byte> into)
    {
        int count = Math.Min(into.Length, _inputTo - _inputFrom);
        input.Span.Slice(_inputFrom, count).CopyTo(into);
        _inputFrom += count;
        if (_inputFrom == _inputTo)
        {
            _input = null;
            input.Release();
        }

        return count;
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        int length = _outputLength + bytes.Length;
        _output ??= SharedBuffer.Rent(Math.Max(length, _batchBytes));
        if (length > _output.Length)
        {
            SharedBuffer larger = SharedBuffer.Rent(length);
            _output.Span[.._outputLength].CopyTo(larger.Span);
            _output.Release();
            _output = larger;
        }

        bytes.CopyTo(_output.Span[_outputLength..]);
        _outputLength = length;
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    private async ValueTask SendAsync(CancellationToken token)
    {
        await _sending.EnterAsync(token);
        SharedBuffer? output;
        int length;
        lock (_outputGate)
            (output, length, _output, _outputLength) = (_output, _outputLength, null, 0);

        try
        {
            if (output is not null)
                await transport.WriteAsync(output.Memory[..length], token);
        }
        finally
        {
            output?.Release();
            _sending.Leave();
        }
    }
}
