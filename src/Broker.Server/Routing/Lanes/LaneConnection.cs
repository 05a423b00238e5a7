using System.Buffers.Binary;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Routing.Lanes;

/// <summary>One end of a lane.</summary>
internal interface ILaneEnd
{
    /// <summary>Takes ownership of a frame. The next one is read when this completes.</summary>
    /// <exception cref="ProtocolException">The frame is malformed, and the caller still owns it.</exception>
    ValueTask ReceivedAsync(long call, ReceivedFrame frame);

    /// <summary>Called a few times per second.</summary>
    void Tick()
    {
    }
}

/// <summary>
/// Sends and receives the frames of a routing lane, in order. A frame's header is the number of its call. Both ends
/// ping, and close the lane if the other is silent. The send queue is unbounded, so each end must limit what it queues.
/// Thread-safe.
/// </summary>
internal sealed class LaneConnection(TimeProvider time)
{
    private const int MaxFrameBytes = 128 << 20;
    private const int MaxFramesPerSend = 256;
    private const int TicksPerPing = 4;

    /// <summary>Five seconds. Ticks are counted instead of time, so a pause of this process is not silence.</summary>
    private const int SilentTicks = 20;

    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly Queue<(PeerFrameKind Kind, long Call, ProtocolWriter? Body)> _queue = new();
    private readonly Wake _queued = new();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _ticks;
    private int _silentTicks;
    private volatile bool _isReading = true;

    public Task Closed => _closed.Task;

    /// <summary>Takes ownership of the body. Frames may be queued before the lane runs.</summary>
    public void Send(PeerFrameKind kind, long call, ProtocolWriter? body = null)
    {
        bool isQueued;
        lock (_gate)
        {
            isQueued = !Closed.IsCompleted;
            if (isQueued)
                _queue.Enqueue((kind, call, body));
        }

        if (isQueued)
            _queued.Set();
        else
            body?.Dispose();
    }

    /// <summary>Runs until the lane ends for any reason, and disposes the connection.</summary>
    public async Task RunAsync(IPeerConnection connection, ILaneEnd end)
    {
        using ITimer timer =
            RunQueueContext.Start(() => SharedTick.Of(time).CreateTicker(() => Tick(end), TickInterval));
        Task sending = RunQueueContext.Start(() => SendAsync(connection));
        Task receiving = RunQueueContext.Start(() => ReceiveAsync(connection, end));
        await Closed;
        await connection.DisposeAsync();
        await Waiting.AllAsync([sending, receiving]);
    }

    public void Close()
    {
        ProtocolWriter?[] unsent;
        lock (_gate)
        {
            _closed.TrySetResult();
            unsent = [.. _queue.Select(static each => each.Body)];
            _queue.Clear();
        }

        _queued.Set();
        Array.ForEach(unsent, static body => body?.Dispose());
    }

    private static PeerFrame Encode(PeerFrame frame, PeerFrameKind kind, long call, ProtocolWriter? body)
    {
        BinaryPrimitives.WriteInt64LittleEndian(frame.Begin(kind).GetSpan(sizeof(long)), call);
        frame.Advance(sizeof(long));
        foreach (ReadOnlyMemory<byte> segment in body?.Segments ?? [])
            frame.AddPayload(segment);
        return frame.Seal();
    }

    private void Tick(ILaneEnd end)
    {
        if (_isReading && Interlocked.Increment(ref _silentTicks) > SilentTicks)
            Close();
        else if (Interlocked.Increment(ref _ticks) % TicksPerPing == 0)
            Send(PeerFrameKind.Ping, 0);
        end.Tick();
    }

    private async Task SendAsync(IPeerConnection connection)
    {
        using var meter = new LoopMeter("routing_send");
        Stack<PeerFrame> spare = [];
        List<PeerFrame> frames = [];
        List<ProtocolWriter?> bodies = [];
        try
        {
            while (!Closed.IsCompleted)
            {
                meter.Claim();
                lock (_gate)
                {
                    while (frames.Count < MaxFramesPerSend && _queue.TryDequeue(out var next))
                    {
                        frames.Add(Encode(spare.Count > 0 ? spare.Pop() : new(), next.Kind, next.Call, next.Body));
                        bodies.Add(next.Body);
                    }
                }

                if (frames.Count == 0)
                    await _queued.WaitAsync();
                else
                    await connection.SendAsync(frames, CancellationToken.None);
                Recycle();
            }
        }
        catch (PeerConnectionException)
        {
            Recycle();
        }
        finally
        {
            Close();
        }

        void Recycle()
        {
            foreach (PeerFrame frame in frames)
            {
                frame.Release();
                spare.Push(frame);
            }

            bodies.ForEach(static body => body?.Dispose());
            frames.Clear();
            bodies.Clear();
        }
    }

    private async Task ReceiveAsync(IPeerConnection connection, ILaneEnd end)
    {
        using var meter = new LoopMeter("routing_receive");
        try
        {
            while (await connection.ReceiveAsync(MaxFrameBytes, CancellationToken.None) is { } frame)
            {
                // While this end does not read, it cannot tell whether the other is silent.
                _isReading = false;
                Volatile.Write(ref _silentTicks, 0);
                if (frame.Kind == PeerFrameKind.Ping || frame.Header.Length < sizeof(long))
                    frame.Release();
                else
                    await end.ReceivedAsync(BinaryPrimitives.ReadInt64LittleEndian(frame.Header.Span), frame);
                _isReading = true;
                meter.Claim();
            }
        }
        catch (Exception failure) when (failure is PeerConnectionException or ProtocolException)
        {
            // The calls in flight fail, and the next one opens a new lane.
        }
        finally
        {
            Close();
        }
    }
}
