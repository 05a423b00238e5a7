using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// A connected TCP socket on the broker's I/O threads or, with portable I/O, on the runtime's. One receive and one send
/// may run at a time. Both fail with <see cref="SocketException"/> or <see cref="ObjectDisposedException"/>.
/// The work after a wait is charged to the loop that began the operation.
/// </summary>
internal sealed class PolledSocket : IDisposable, IPolled
{
    /// <summary>Up to this size, copying segments together costs less than pinning each for a gathered send.</summary>
    private const int MaxJoinedBytes = 16 << 10;

    [ThreadStatic]
    private static byte[]? _joined;

    private static SlowSenders? _slowSenders;

    private readonly Socket _socket;
    private readonly Lock _closing = new();
    private readonly AsyncSignal _readable = new();
    private readonly AsyncSignal _writable = new();
    private readonly ReceiveWatermark _watermark;
    private readonly SocketPoller? _poller;
    private readonly int _descriptor;
    private readonly long _key;
    private volatile bool _hasEnded;
    private volatile bool _isClosed;
    private int _operations;
    private int _expected;
    private LoopMeter? _sendLoop;
    private LoopMeter? _receiveLoop;

    /// <summary>Takes ownership of the socket, also if it throws.</summary>
    public PolledSocket(Socket socket)
        : this(socket, LazyInitializer.EnsureInitialized(ref _slowSenders, CreateSlowSenders))
    {
    }

    internal PolledSocket(Socket socket, SlowSenders slowSenders)
    {
        _socket = socket;
        _watermark = new ReceiveWatermark(socket, _readable, slowSenders);
        if (HostPlatform.UsesPortableIo)
            return;

        try
        {
            socket.Blocking = false;
            _descriptor = (int)socket.Handle;
            _poller = SocketPoller.Shared;
            _key = _poller.Add(_descriptor, this);
        }
        catch (SocketException)
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Whether received bytes are waiting in the kernel, and are as many as a pending receive waits for. Any thread.
    /// </summary>
    public bool HasUnreadData
    {
        get
        {
            try
            {
                return _socket.Available >= _watermark.Awaited;
            }
            catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
            {
                return false;
            }
        }
    }

    /// <summary>
    /// Announces that at least this many bytes will follow, such as the rest of a frame. If the next receive has to
    /// wait, it waits for many of them at once.
    /// </summary>
    public void Expect(int bytes) => _expected = bytes;

    /// <summary>Receives at least one byte, or none at the end of the stream. An empty buffer may end early.</summary>
    public ValueTask<int> ReceiveAsync(Memory<byte> into, CancellationToken token = default) =>
        _poller is null ? _socket.ReceiveAsync(into, SocketFlags.None, token) : ReceivePolledAsync(into, token);

    /// <summary>Sends all segments, and leaves the list unchanged.</summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    public async ValueTask SendAsync(List<ArraySegment<byte>> segments)
    {
        if (_poller is null)
        {
            await _socket.SendAsync(segments);
            return;
        }

        LoopMeter? loop = Claim(ref _sendLoop);
        Interlocked.Increment(ref _operations);
        try
        {
            if (RunQueue.IsTurnOver)
                await Task.Yield();
            loop?.Claim();
            while (Remainder(segments, Send(segments)) is { } unsent)
            {
                segments = unsent;
                await _writable.WaitAsync();
                loop?.Claim();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _operations);
        }
    }

    /// <summary>Returns the socket to the runtime's poller. No operation may be in flight.</summary>
    public Stream DetachStream()
    {
        lock (_closing)
            _poller?.Remove(_descriptor, _key);
        _socket.Blocking = true;
        _watermark.BeginWait(expected: 0);
        return new NetworkStream(_socket, ownsSocket: true);
    }

    /// <summary>
    /// Sends through the caller's own system calls, which return false when the socket is full. Not for portable I/O.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    public async ValueTask SendAsync<TState>(Func<TState, bool> trySend, TState state)
    {
        LoopMeter? loop = Claim(ref _sendLoop);
        Interlocked.Increment(ref _operations);
        try
        {
            if (RunQueue.IsTurnOver)
                await Task.Yield();
            loop?.Claim();
            ThrowIfClosed();
            while (!trySend(state))
            {
                await _writable.WaitAsync();
                loop?.Claim();
                ThrowIfClosed();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _operations);
        }
    }

    /// <summary>Closes after a shutdown of the sending side: what was sent is still delivered.</summary>
    public void CloseGracefully() => Close(reset: false);

    /// <summary>Any thread. Like a socket's own Dispose, resets the connection if an operation is in flight.</summary>
    public void Dispose() => Close(reset: Volatile.Read(ref _operations) > 0);

    /// <summary>Ends the stream after what was sent, and closes. Any thread, any number of times.</summary>
    internal void ShutDownAndClose()
    {
        try
        {
            _socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            // The connection has ended already.
        }

        CloseGracefully();
    }

    void IPolled.Notify(bool isReadable, bool isWritable, bool hasEnded) => Notify(isReadable, isWritable, hasEnded);

    private void Notify(bool isReadable, bool isWritable, bool hasEnded)
    {
        if (hasEnded)
            _hasEnded = true;
        if (isReadable || hasEnded)
            _readable.Set();
        if (isWritable || hasEnded)
            _writable.Set();
    }

    // A loop that resumed from another wait, such as for memory or within TLS, has not claimed its work item yet.
    // Outside a turn nothing resets the thread's meter, so it may be that of another connection.
    private static LoopMeter? Claim(ref LoopMeter? last) =>
        RunQueue.IsInTurn ? last = LoopMeter.Current ??= last : last;

    // The timer outlives the connection that happens to create it.
    private static SlowSenders CreateSlowSenders()
    {
        using (ExecutionContext.SuppressFlow())
            return new SlowSenders(TimeProvider.System);
    }

    private static bool TryJoin(List<ArraySegment<byte>> segments, out ReadOnlySpan<byte> joined)
    {
        joined = segments is [var only] ? only.AsSpan() : default;
        if (segments.Count == 1)
            return true;

        Span<byte> buffer = _joined ??= new byte[MaxJoinedBytes];
        foreach (ArraySegment<byte> segment in segments)
        {
            if (!segment.AsSpan().TryCopyTo(buffer[joined.Length..]))
                return false;
            joined = buffer[..(joined.Length + segment.Count)];
        }

        return true;
    }

    private static List<ArraySegment<byte>>? Remainder(List<ArraySegment<byte>> segments, int sent)
    {
        int first = 0;
        while (first < segments.Count && sent >= segments[first].Count)
            sent -= segments[first++].Count;
        if (first == segments.Count)
            return null;

        List<ArraySegment<byte>> unsent = segments[first..];
        unsent[0] = unsent[0][sent..];
        return unsent;
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<int> ReceivePolledAsync(Memory<byte> into, CancellationToken token)
    {
        using CancellationTokenRegistration wake =
            token.UnsafeRegister(static readable => ((AsyncSignal)readable!).Set(), _readable);
        LoopMeter? loop = Claim(ref _receiveLoop);
        (int expected, _expected) = (_expected, 0);
        Interlocked.Increment(ref _operations);
        try
        {
            while (true)
            {
                if (!_readable.TryTake())
                {
                    _watermark.BeginWait(expected);
                    await _readable.WaitAsync();
                    _watermark.EndWait();
                }
                else if (RunQueue.IsTurnOver)
                {
                    await Task.Yield();
                }

                loop?.Claim();
                if (TryReceive(into.Span, token) is { } count)
                    return count;
            }
        }
        finally
        {
            Interlocked.Decrement(ref _operations);
        }
    }

    // A short read has emptied the socket, so the next one waits for an event instead of failing with EAGAIN first.
    // The end of the stream has no event of its own if it arrived together with data.
    private int? TryReceive(Span<byte> into, CancellationToken token)
    {
        bool isDrained = false;
        try
        {
            token.ThrowIfCancellationRequested();
            ThrowIfClosed();
            if (into.IsEmpty)
                return 0;

            int count = _socket.Receive(into, SocketFlags.None, out SocketError error);
            isDrained = error == SocketError.WouldBlock || (count > 0 && count < into.Length && !_hasEnded);
            return error switch
            {
                SocketError.Success => count,
                SocketError.WouldBlock => null,
                _ => throw new SocketException((int)error),
            };
        }
        finally
        {
            if (!isDrained)
                _readable.Set();
        }
    }

    private int Send(List<ArraySegment<byte>> segments)
    {
        ThrowIfClosed();
        int sent = TryJoin(segments, out ReadOnlySpan<byte> joined)
            ? _socket.Send(joined, SocketFlags.None, out SocketError error)
            : _socket.Send(segments, SocketFlags.None, out error);
        return error is SocketError.Success or SocketError.WouldBlock ? sent : throw new SocketException((int)error);
    }

    private void ThrowIfClosed()
    {
        if (_isClosed)
            throw new SocketException((int)SocketError.OperationAborted);
    }

    private void Close(bool reset)
    {
        lock (_closing)
        {
            _isClosed = true;
            _poller?.Remove(_descriptor, _key);
            if (reset)
                _socket.Close(timeout: 0);
            _socket.Dispose();
        }

        Notify(isReadable: true, isWritable: true, hasEnded: true);
    }
}
