using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Broker.Protocol;
using Broker.Replication;
using Broker.Storage;

namespace Broker.Server.Network.Frames;

/// <summary>
/// Splits a client's byte stream into request frames. Bytes first go into a small per-connection buffer, and the rest
/// of a large frame is received directly into the buffer that the request will own. That buffer is allocated only after
/// the length, API key and version are validated and the memory is reserved.
/// </summary>
internal sealed class FrameReader
{
    private const int LengthSize = 4;
    private const int TlsHandshakeRecord = 0x1603;
    private const int SmallBuffer = 8 * 1024;

    private readonly IClientTransport _transport;
    private readonly RequestAccount _account;
    private readonly ConnectionClock _clock;
    private readonly IRequestDispatcher _dispatcher;
    private readonly int _maxLength;
    private readonly byte[] _small = GC.AllocateUninitializedArray<byte>(SmallBuffer);
    private int _from;
    private int _to;

    public FrameReader(
        IClientTransport transport,
        RequestAccount account,
        ConnectionClock clock,
        IRequestDispatcher dispatcher,
        int maxLength)
    {
        _transport = transport;
        _account = account;
        _clock = clock;
        _dispatcher = dispatcher;
        _maxLength = maxLength;
    }

    public bool HasBufferedBytes => _to > _from;

    /// <summary>Given a request's API and length, returns a reason to close the connection, or null.</summary>
    public Func<ApiKey, int, string?>? Gate { get; set; }

    /// <summary>The next length-prefixed message without a Kafka header.</summary>
    /// <exception cref="ClientLostException">The connection ended, or the message is too long.</exception>
    public async Task<byte[]> ReadRawAsync(int maxLength)
    {
        int length = await FillAsync(LengthSize) ? BinaryPrimitives.ReadInt32BigEndian(_small.AsSpan(_from)) : -1;
        if (length < 0 || length > maxLength)
            throw new ClientLostException($"it sent no SASL message of at most {maxLength} bytes");

        _from += LengthSize;
        List<byte> message = [];
        while (message.Count < length)
        {
            if (!await FillAsync(1))
                throw ClientLostException.MidRequest();

            int count = Math.Min(length - message.Count, _to - _from);
            message.AddRange(_small.AsSpan(_from, count));
            _from += count;
        }

        _clock.Received(midFrame: false);
        return [.. message];
    }

    /// <summary>Returns the next request, or null if the client closed the connection between requests.</summary>
    /// <exception cref="ClientLostException">
    /// The connection broke, or the request is invalid or unsupported.
    /// </exception>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<RequestFrame?> ReadAsync()
    {
        if (!await FillAsync(LengthSize))
            return null;

        int length = BinaryPrimitives.ReadInt32BigEndian(_small.AsSpan(_from));
        if (length > _maxLength && length >> 16 == TlsHandshakeRecord)
            throw new ClientLostException("it sent TLS to a plaintext listener; check the client's security.protocol");
        if (length < RequestFrame.MinLength || length > _maxLength)
        {
            throw new ClientLostException(
                $"its request of {length} bytes exceeds the maximum of {_maxLength}");
        }

        if (!await FillAsync(LengthSize + RequestFrame.MinLength))
            throw ClientLostException.MidRequest();

        ReadOnlySpan<byte> head = _small.AsSpan(_from + LengthSize);
        short key = BinaryPrimitives.ReadInt16BigEndian(head);
        if (Gate?.Invoke((ApiKey)key, length) is { } reason)
            throw new ClientLostException(reason);
        if (_dispatcher.Objection(key, BinaryPrimitives.ReadInt16BigEndian(head[2..])) is { } objection)
            throw new ClientLostException(objection);

        // The wait for memory must not count as a stall of the client.
        _clock.Received(midFrame: false);
        if (!await _account.TakeAsync(length))
            throw new ClientLostException("it closed while waiting for memory", new OperationCanceledException());

        _clock.Received(midFrame: true);

        return await ReceiveFrameAsync(length);
    }

    /// <summary>The frame takes over the reservation. A failure releases it.</summary>
    private RequestFrame Allocate(int length)
    {
        try
        {
            return HeapGuard.HasHeadroom(length)
                ? new RequestFrame(SharedBuffer.Rent(RequestFrame.Headroom + length), length, _account)
                : throw new ClientLostException(
                    $"the broker has too little free memory for its request of {length} bytes");
        }
        catch
        {
            _account.FrameComplete();
            _account.Give(length);
            throw;
        }
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<RequestFrame?> ReceiveFrameAsync(int length)
    {
        RequestFrame frame = Allocate(length);
        try
        {
            _from += LengthSize;
            int got = Math.Min(length, _to - _from);
            _small.AsSpan(_from, got).CopyTo(frame.Memory.Span);
            _from += got;
            while (got < length)
            {
                _transport.Expect(length - got);
                int received = await _transport.ReceiveAsync(frame.Memory[got..]);
                if (received == 0)
                    throw ClientLostException.MidRequest();

                got += received;
                _account.Progress(received);
                _clock.Received(midFrame: true);
            }
        }
        catch
        {
            _account.FrameComplete();
            frame.Release();
            throw;
        }

        _account.FrameComplete();
        _clock.Received(midFrame: false);
        return frame;
    }

    /// <summary>
    /// Receives until the small buffer has this many bytes. Returns false if the stream ends while the buffer is empty.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<bool> FillAsync(int count)
    {
        while (_to - _from < count)
        {
            if (_from > 0)
            {
                _small.AsSpan(_from, _to - _from).CopyTo(_small);
                (_from, _to) = (0, _to - _from);
            }

            int received = await _transport.ReceiveAsync(_small.AsMemory(_to));
            if (received == 0)
                return _to == 0 ? false : throw ClientLostException.MidRequest();

            _to += received;
            _clock.Received(midFrame: true);
        }

        return true;
    }
}
