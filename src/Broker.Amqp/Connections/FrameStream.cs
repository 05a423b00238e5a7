using System.Buffers;
using System.Numerics;
using Broker.Amqp.Rabbit;
using Broker.Amqp.Wire;
using Broker.Server.Network;
using Broker.Server.Queues.Messaging;
using Microsoft.Azure.Amqp.Framing;

namespace Broker.Amqp.Connections;

/// <summary>The frames of one connection. Everything that is written between two sends goes out together.</summary>
internal sealed class FrameStream(IClientTransport transport, AmqpServices services)
{
    private const int IdleBufferBytes = 4 << 10;
    private const int BusyBufferBytes = 2 * Frames.MaxFrameBytes;

    private readonly Signal _written = new();
    private readonly Lease _inputMemory = new(services.State);
    private readonly Lease _outputMemory = new(services.Transit);
    private byte[] _input = [];
    private int _start;
    private int _end;
    private WireBuffer _pending = new();
    private WireBuffer _sending = new();
    private bool _isEnding;
    private bool _isBroken;

    /// <summary>The pending bytes that were written before <see cref="End"/>. Later ones are dropped.</summary>
    private int _lastBytes;

    /// <summary>Set when the backlog has shrunk. The connection also sets it for its other conditions.</summary>
    public Signal Progress { get; } = new();

    public int Backlog => _pending.Length + _sending.Length;

    /// <summary>When the receive in progress began.</summary>
    public long? ReceivingSince { get; private set; }

    /// <summary>When the send in progress began.</summary>
    public long? SendingSince { get; private set; }

    /// <summary>Any thread may read it.</summary>
    public long LastReceive { get; private set; } = services.Time.GetTimestamp();

    public long LastSend { get; private set; } = services.Time.GetTimestamp();

    /// <summary>Call <see cref="Flush"/> after writing to it.</summary>
    public WireBuffer Output => _pending;

    /// <summary>The size of the frame that was read last.</summary>
    public int FrameBytes { get; private set; }

    private ArraySegment<byte> Unread => new(_input, _start, _end - _start);

    public void Flush()
    {
        if (_isEnding)
            _pending.Length = _lastBytes;
        if (_isBroken)
            _pending.Release();
        _outputMemory.Set(Backlog);
        _written.Set();
    }

    public void Write(ushort channel, AmqpDescribed? command, bool isSasl = false)
    {
        Frames.Write(Output, channel, command, isSasl);
        Flush();
    }

    /// <summary>Sends until <see cref="End"/> was called and everything is sent, or the connection breaks.</summary>
    public async Task SendAllAsync()
    {
        List<ArraySegment<byte>> segments = [default];
        try
        {
            while (!_isEnding || _pending.Length > 0)
            {
                if (_pending.Length == 0)
                {
                    await _written.WaitAsync();
                    continue;
                }

                (_sending, _pending, _lastBytes) = (_pending, _sending, 0);
                (segments[0], SendingSince) = (_sending.Written, services.Time.GetTimestamp());
                await transport.SendAsync(segments);
                (segments[0], SendingSince, LastSend) = (default, null, services.Time.GetTimestamp());
                _sending.Release();
                _outputMemory.Set(Backlog);
                Progress.Set();
            }
        }
        catch (ClientLostException)
        {
            transport.Abort();
        }
        finally
        {
            (_isBroken, SendingSince) = (true, null);
            _sending.Release();
            Flush();
            Progress.Set();
        }
    }

    public void End()
    {
        (_isEnding, _lastBytes) = (true, _pending.Length);
        _written.Set();
    }

    /// <exception cref="ClientLostException">The connection has ended.</exception>
    public async ValueTask<byte[]> ReadProtocolHeaderAsync()
    {
        while (Unread.Count < Frames.HeaderBytes)
            await ReceiveAsync();
        _start += Frames.HeaderBytes;
        return _input[(_start - Frames.HeaderBytes).._start];
    }

    /// <summary>Takes a frame that has been received. Its payload is valid until the next receive.</summary>
    /// <exception cref="AmqpFault">The frame is malformed.</exception>
    public bool TryRead(out InboundFrame frame)
    {
        frame = default;
        if (Unread.Count < Frames.HeaderBytes || (FrameBytes = Frames.SizeOf(Unread)) > Unread.Count)
            return false;
        frame = Frames.Read(Unread.Slice(0, FrameBytes));
        _start += FrameBytes;
        return true;
    }

    /// <summary>Takes an AMQP 0-9-1 frame. Its payload is valid until the next receive.</summary>
    public bool TryRead(int maxBytes, out RabbitFrame frame)
    {
        frame = default;
        if (Unread.Count < RabbitFrames.Overhead || (FrameBytes = RabbitFrames.SizeOf(Unread, maxBytes)) > Unread.Count)
            return false;
        frame = RabbitFrames.Read(Unread.Slice(0, FrameBytes));
        _start += FrameBytes;
        return true;
    }

    /// <exception cref="ClientLostException">The connection has ended.</exception>
    public async ValueTask ReceiveAsync(bool readsAhead = false)
    {
        bool isBusy = _end == _input.Length ? _end > 0 : _end > IdleBufferBytes / 2 && _input.Length > IdleBufferBytes;
        int needed = Math.Max(IdleBufferBytes, Unread.Count < Frames.HeaderBytes ? 0 : FrameBytes);

        // A connection keeps its buffer while it is idle, so large ones may take only half of the budget.
        bool isLarge = readsAhead && isBusy && services.State.Used - _input.Length < services.State.Capacity / 2;
        Resize(Math.Max(isLarge ? BusyBufferBytes : 0, (int)BitOperations.RoundUpToPowerOf2((uint)needed)));
        ReceivingSince = services.Time.GetTimestamp();
        try
        {
            int count = await transport.ReceiveAsync(_input.AsMemory(_end));
            _end += count > 0 ? count : throw new ClientLostException("the client disconnected");
        }
        finally
        {
            (ReceivingSince, LastReceive) = (null, services.Time.GetTimestamp());
        }
    }

    /// <summary>Reads to the end: closing a socket with unread data can discard the error that was sent.</summary>
    public async Task DiscardAsync()
    {
        try
        {
            while (true)
            {
                _start = _end;
                await ReceiveAsync();
                await Task.Yield();
            }
        }
        catch (ClientLostException)
        {
            _start = _end;
            Resize(0);
        }
    }

    private void Resize(int size)
    {
        byte[] next = size == _input.Length ? _input : size == 0 ? [] : ArrayPool<byte>.Shared.Rent(size);
        Unread.AsSpan().CopyTo(next);
        if (next != _input && _input.Length > 0)
            ArrayPool<byte>.Shared.Return(_input);
        (_input, _end, _start) = (next, _end - _start, 0);
        _inputMemory.Set(size);
    }
}
