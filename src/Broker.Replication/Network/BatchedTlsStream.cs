using System.Runtime.CompilerServices;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// The decrypted side of a TLS connection, with many records per system call. The caller's thread encrypts and
/// decrypts, so a connection that is served on the I/O threads stays there. Disposing closes the transport.
/// </summary>
internal sealed class BatchedTlsStream : DuplexStream
{
    /// <summary>The most that one TLS record carries.</summary>
    private const int RecordBytes = 16 << 10;

    /// <summary>Enough for the header, nonce, tag and padding that the usual ciphers add to a record.</summary>
    private const int RecordOverhead = 128;

    /// <summary>How much is encrypted before it is sent, and so the most that a slow reader makes us hold.</summary>
    private const int BatchBytes = 256 << 10;

    private readonly TlsRecordBuffer _records;
    private readonly Queue<ReadOnlyMemory<byte>> _slices = new();
    private long _unsent;
    private int _expected;

    /// <summary>The rest of the slice that was last taken from the queue.</summary>
    private ReadOnlyMemory<byte> _slice;

    private BatchedTlsStream(TlsRecordBuffer records, Stream tls) => (_records, Tls) = (records, tls);

    /// <summary>What the handshake returned. It is for its properties only, not for reading or writing.</summary>
    public Stream Tls { get; }

    /// <param name="transport">Carries the encrypted bytes.</param>
    /// <param name="hasUnreadData">Whether the transport has received bytes that were not read yet.</param>
    /// <param name="handshake">Establishes TLS on the stream that it is given.</param>
    public static async Task<BatchedTlsStream> OpenAsync(
        Stream transport, Func<bool> hasUnreadData, Func<Stream, Task<Stream>> handshake)
    {
        var records = new TlsRecordBuffer(transport, hasUnreadData);
        return new BatchedTlsStream(records, await handshake(records));
    }

    public override void Expect(int bytes) => _expected = bytes;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken token = default)
    {
        (_records.Wanted, _records.Expected, _expected) = (buffer.Length, _expected, 0);
        return Tls.ReadAsync(buffer, token);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken token = default)
    {
        Add(buffer);
        return SendAsync(token);
    }

    /// <summary>Queues a slice, which must not change until <see cref="SendAsync"/> has completed.</summary>
    public void Add(ReadOnlyMemory<byte> slice)
    {
        if (slice.IsEmpty)
            return;

        _slices.Enqueue(slice);
        _unsent += slice.Length;
    }

    /// <summary>Sends the queued slices as if they were one. The stream is unusable after a failure.</summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    public async ValueTask SendAsync(CancellationToken token)
    {
        try
        {
            while (_unsent > 0)
            {
                int left = (int)Math.Min(_unsent, BatchBytes);
                _unsent -= left;
                _records.BeginBatch(left + (((left / RecordBytes) + 1) * RecordOverhead));
                SharedBuffer? joined = null;
                while (left > 0)
                {
                    ReadOnlyMemory<byte> record = TakeRecord(Math.Min(left, RecordBytes), ref joined);
                    left -= record.Length;
                    ValueTask writing = Tls.WriteAsync(record, token);

                    // TLS waits only for a handshake, whose messages must not be held back.
                    if (!writing.IsCompleted)
                        await _records.EndBatchAsync(token);
                    await writing;
                }

                // Not released after a failure, when TLS may still refer to it.
                joined?.Release();
                await _records.EndBatchAsync(token);
            }
        }
        finally
        {
            _slices.Clear();
            (_slice, _unsent) = (default, 0);
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            Tls.Dispose();
        base.Dispose(disposing);
    }

    // Only a record that spans slices is copied together.
    private ReadOnlyMemory<byte> TakeRecord(int length, ref SharedBuffer? joined)
    {
        ReadOnlyMemory<byte> first = Take(length);
        if (first.Length == length)
            return first;

        // No later record of a batch is longer than an earlier one.
        joined ??= SharedBuffer.Rent(length);
        Memory<byte> record = joined.Memory[..length];
        first.CopyTo(record);
        for (int filled = first.Length; filled < length;)
        {
            ReadOnlyMemory<byte> next = Take(length - filled);
            next.CopyTo(record[filled..]);
            filled += next.Length;
        }

        return record;
    }

    private ReadOnlyMemory<byte> Take(int maxLength)
    {
        if (_slice.IsEmpty)
            _slice = _slices.Dequeue();

        ReadOnlyMemory<byte> taken = _slice[..Math.Min(maxLength, _slice.Length)];
        _slice = _slice[taken.Length..];
        return taken;
    }
}
