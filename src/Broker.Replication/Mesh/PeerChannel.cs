using Broker.Storage;
using MessagePack;

namespace Broker.Replication;

/// <summary>
/// A connection after its handshake, with one send loop and one receive loop. A failure of either ends both.
/// </summary>
internal sealed class PeerChannel(
    IPeerConnection connection, PeerIdentity remote, PeerMeshContext context, IPeerChannelReceiver receiver,
    PeerMemory? sendBudget = null)
{
    private readonly SendQueue _queue = new(context.Frames, context.Options, sendBudget);
    private readonly DeliveryTracker _delivery = new();
    private int _calls;
    private volatile bool _wasPinged;
    private int _skippedPings;
    private volatile PeerIdentity _remote = remote;
    private volatile bool _isClosing;

    /// <summary>Whether the peer closed the connection in order. Valid after <see cref="RunAsync"/>.</summary>
    public bool HasReceivedEnd { get; private set; }

    /// <summary>The other end; its cluster id may become known later.</summary>
    public PeerIdentity Remote
    {
        get => _remote;
        set => _remote = value;
    }

    public string Address => connection.Remote;

    public PeerActivity Activity { get; } = new(context.Time, connection);

    public RoundTripMeter Pings { get; } = new(context.Time);

    public TimeSpan Silence => Activity.Silence;

    /// <summary>The number of frames of entries that were queued so far.</summary>
    public long EntryFrames => _queue.DataFrames;

    public bool IsClosed => _queue.IsClosed;

    /// <inheritdoc cref="SendQueue.IsCongested"/>
    public bool IsCongested => _queue.IsCongested;

    /// <summary>Takes ownership of the frame, whatever the outcome.</summary>
    public bool TrySend(PeerFrame frame, bool isData = false)
    {
        bool queued = _queue.TryAdd(frame, isData);
        if (!queued)
            context.Metrics.CountDropped();
        return queued;
    }

    /// <summary>Call once per ping interval. Pings, unless the connection is known to work.</summary>
    /// <param name="isMain">Routes depend on the main connection, so it needs a sign of life in every interval.</param>
    public void KeepAlive(bool isMain)
    {
        bool isWorking = Silence < (isMain ? 0.25 : 1.5) * context.Options.PingInterval;

        // Only a ping measures the round trip, and shows the peer that an otherwise idle connection is in use.
        if (!isWorking || (!_wasPinged && ++_skippedPings > 1))
            Ping();
        if (_wasPinged)
            (_wasPinged, _skippedPings) = (false, 0);
    }

    /// <summary>
    /// The peer has echoed a heartbeat on its own connection. That replaces a pong, unless one is overdue, because it
    /// proves only one direction of this connection.
    /// </summary>
    public void Echoed()
    {
        if (Pings.Delay < context.Options.PingInterval)
            Activity.Confirm();
    }

    public void Ping()
    {
        _wasPinged = true;
        Pings.Sending();
        if (!TrySend(context.Frames.Begin(PeerFrameKind.Ping).Seal()))
            Pings.Dropped();
    }

    public void PongReceived()
    {
        _delivery.PongReceived();
        Pings.Received();
    }

    /// <summary>
    /// Whether some of the first <see cref="EntryFrames"/> may yet arrive. If so, it pings, so that a later call knows.
    /// </summary>
    public bool IsInTransit(long entryFrames)
    {
        if (IsClosed || _delivery.Delivered >= entryFrames)
            return false;
        if (!Pings.AwaitsPong)
            Ping();
        return true;
    }

    /// <summary>Takes a slot for an inbound call. Returns false if the peer has too many in flight.</summary>
    public bool TryEnterCall()
    {
        if (Interlocked.Increment(ref _calls) <= context.Options.CallsPerPeer)
            return true;

        Interlocked.Decrement(ref _calls);
        return false;
    }

    public void LeaveCall() => Interlocked.Decrement(ref _calls);

    /// <summary>
    /// Runs until the connection ends. Returns the failure, or null if it was closed between two frames.
    /// </summary>
    public async Task<PeerConnectionException?> RunAsync()
    {
        Task<PeerConnectionException?> receiving = RunQueueContext.Start(ReceiveAsync);
        Task<PeerConnectionException?> sending = RunQueueContext.Start(SendAsync);
        Task first = await Waiting.FirstAsync(receiving, sending);
        await CloseAsync();
        await Waiting.AllAsync([receiving, sending]);
        return await (first == receiving ? receiving : sending);
    }

    public async ValueTask CloseAsync()
    {
        _isClosing = true;
        _queue.Close();
        await connection.DisposeAsync();
    }

    private async Task<PeerConnectionException?> SendAsync()
    {
        using var meter = new LoopMeter("peer_send");
        var batch = new List<PeerFrame>();
        try
        {
            while (await _queue.TakeAsync(batch))
            {
                meter.Claim();
                foreach (PeerFrame frame in batch)
                    _delivery.Writing(frame.Kind);
                await connection.SendAsync(batch, CancellationToken.None);
                foreach (PeerFrame frame in batch)
                {
                    context.Metrics.CountSent(frame.Length);
                    context.Frames.Return(frame);
                }

                batch.Clear();
            }

            return null;
        }
        catch (PeerConnectionException failure)
        {
            foreach (PeerFrame frame in batch)
                context.Frames.Return(frame);
            return failure;
        }
    }

    private async Task<PeerConnectionException?> ReceiveAsync()
    {
        using var meter = new LoopMeter("peer_receive");
        try
        {
            while (await connection.ReceiveAsync(context.Options.MaxFrameBytes, CancellationToken.None) is { } frame)
            {
                Activity.Received();
                context.Metrics.CountReceived(frame.Length);
                receiver.Received(this, frame);
                meter.Claim();
            }

            HasReceivedEnd = !_isClosing;
            return null;
        }
        catch (PeerConnectionException failure)
        {
            return failure;
        }
        catch (Exception failure) when (failure is MessagePackSerializationException or EndOfStreamException
            or OverflowException)
        {
            return new PeerConnectionException(
                PeerConnectionError.Protocol, $"{Address} sent a malformed header", failure);
        }
    }
}
