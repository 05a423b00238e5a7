using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// This broker's outbound connection to one peer on one lane, redialled with backoff until the link is stopped. States:
/// down → (dial, handshake) → up → (reset, close or silence) → immediate redial → up or down. Only the main lane
/// notifies observers.
/// </summary>
internal sealed class PeerLink : IPeerChannelReceiver
{
    private readonly PeerMeshContext _context;
    private readonly PeerDialer _dialer;
    private readonly IPeerObserver _observer;
    private readonly PeerLane _lane;
    private readonly PeerCalls _calls;
    private readonly CancellationTokenSource _stop = new();
    private readonly AsyncSignal _hurry = new();
    private volatile PeerChannel? _channel;
    private volatile bool _fellSilent;
    private volatile bool _wasClosed;
    private volatile bool _hadSession;
    private long _endedAt;
    private PeerIdentity? _known;
    private (PeerChannel? Channel, long Frames) _counted;
    private Task _running = Task.CompletedTask;
    private volatile PeerConnectionException? _failure;

    public PeerLink(PeerMeshContext context, IPeerObserver observer, PeerAddress peer, PeerLane lane)
    {
        _context = context;
        _dialer = new PeerDialer(context);
        _observer = observer;
        _lane = lane;
        _calls = new PeerCalls(context);
        Peer = peer;
    }

    public PeerAddress Peer { get; }

    /// <summary>The limit for queued entries, if this link shares it with others.</summary>
    public PeerMemory? SendBudget { get; init; }

    /// <summary>The session, if there is one.</summary>
    public PeerChannel? Channel => _channel;

    public PeerCalls Calls => _calls;

    /// <summary>Why the last attempt to dial failed; null if it succeeded.</summary>
    public PeerConnectionException? Failure => _failure;

    /// <inheritdoc cref="PeerLinkState.HasStopped"/>
    public bool HasStopped => _failure is { Error: not PeerConnectionError.Protocol } failure && !_fellSilent
        && (_hadSession || failure.Error is PeerConnectionError.Refused or PeerConnectionError.Reset);

    /// <summary>Whether the first attempt to dial is still in flight.</summary>
    public bool IsDialing => !_hadSession && _failure is null;

    /// <summary>Whether the last session ended with an orderly close, as opposed to a reset or a timeout.</summary>
    public bool WasClosed => _wasClosed && _channel is null;

    /// <summary>How many consecutive calls of <see cref="CountAppends"/> have found none.</summary>
    public int IdleIntervals { get; private set; }

    /// <summary>The frames of entries since the last call. One caller at a time.</summary>
    public long CountAppends()
    {
        PeerChannel? channel = _channel;
        long frames = channel?.EntryFrames ?? 0;
        long added = frames - (channel == _counted.Channel ? _counted.Frames : 0);
        (_counted, IdleIntervals) = ((channel, frames), added > 0 ? 0 : IdleIntervals + 1);
        return added;
    }

    /// <summary>Whether the last session ended within a ping interval of that timestamp.</summary>
    public bool EndedNear(long timestamp) => _hadSession
        && _context.Time.GetElapsedTime(Volatile.Read(ref _endedAt), timestamp).Duration()
            < _context.Options.PingInterval;

    public void Start() => _running = RunAsync();

    /// <summary>Cuts the backoff short, because the peer has just connected to this broker.</summary>
    public void Hurry()
    {
        if (_channel is null)
            _hurry.Set();
    }

    public async ValueTask StopAsync()
    {
        _stop.Cancel();
        _hurry.Set();
        if (_channel is { } channel)
            await channel.CloseAsync();
        await _running;
        _stop.Dispose();
    }

    /// <summary>Sends a ping if one is due, or closes the connection if it has been silent for too long.</summary>
    public void Ping()
    {
        if (_channel is not { } channel)
            return;

        if (!channel.Activity.HasTimedOut(_context.Options.PingInterval, _context.Options.SilenceLimit))
        {
            channel.KeepAlive(isMain: _lane == PeerLane.Main);
            return;
        }

        _fellSilent = true;
        _context.Log.Silent(Peer.Broker, channel.Silence);
        _ = GiveUpAsync(channel);
    }

    /// <summary>Sends this broker's cluster id to the peer, if it is known.</summary>
    public void Announce()
    {
        // Either a starting session sees the new identity, or the thread that sets the identity sees the session.
        Interlocked.MemoryBarrier();
        PeerIdentity self = _context.Self;
        if (!self.Cluster.IsEmpty)
            _channel?.TrySend(Handshake.WriteIdentity(_context.Frames.Begin(PeerFrameKind.Identity), self));
    }

    /// <summary>Closes the connection as if it had been lost. It is redialled at once.</summary>
    public void EndSession()
    {
        if (_channel is { } channel)
            _ = GiveUpAsync(channel);
    }

    public void Received(PeerChannel channel, in ReceivedFrame frame)
    {
        if (frame.Kind == PeerFrameKind.Response)
            _calls.Answered(frame);
        else if (frame.Kind == PeerFrameKind.Pong)
            channel.PongReceived();

        frame.Release();
    }

    private static async Task GiveUpAsync(PeerChannel channel) => await channel.CloseAsync();

    private async Task RunAsync()
    {
        TimeSpan delay = TimeSpan.Zero;
        bool justLost = false;
        int shortLived = 0;
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                (IPeerConnection connection, PeerIdentity remote) =
                    await _dialer.DialAsync(Peer.Broker, Peer.Address, _lane, _stop.Token);
                long begun = _context.Time.GetTimestamp();
                await RunSessionAsync(connection, remote);
                justLost = true;
                shortLived = _context.Time.GetElapsedTime(begun) < _context.Options.LongestRetry ? shortLived + 1 : 0;
                if (shortLived <= 1)
                {
                    delay = TimeSpan.Zero;
                    continue;
                }
            }
            catch (PeerConnectionException failure)
            {
                Failed(failure, justLost);
                justLost = false;
            }
            catch (OperationCanceledException)
            {
                break;
            }

            delay = await BackOffAsync(delay);
        }
    }

    private async Task RunSessionAsync(IPeerConnection connection, PeerIdentity remote)
    {
        if (_known is { } before && before.Process != remote.Process)
            ReportGone(before);

        _known = remote;
        (_failure, _fellSilent, _hadSession) = (null, false, true);
        var channel = new PeerChannel(connection, remote, _context, this, SendBudget);

        // With a fence, so that either this thread sees the stop, or the stopping thread sees the channel.
        Interlocked.Exchange(ref _channel, channel);
        if (_stop.IsCancellationRequested)
            await channel.CloseAsync();

        // The cluster id may have become known during the handshake, on either lane.
        Announce();
        if (_lane == PeerLane.Main)
        {
            _context.Log.Connected(remote, Peer.Address);
            _observer.SessionUp(remote);
        }

        PeerConnectionException? failure = await channel.RunAsync();
        _wasClosed = channel.HasReceivedEnd;
        Volatile.Write(ref _endedAt, _context.Time.GetTimestamp());
        _channel = null;
        if (_lane == PeerLane.Main)
        {
            _context.Log.Disconnected(remote, failure?.Message ?? "closed by the peer");
            _observer.SessionDown(remote);
        }

        // Last, so that observers know that the session has ended before any caller sees its call fail.
        _calls.Lose();
    }

    private void Failed(PeerConnectionException failure, bool justLost)
    {
        bool gone = failure.Error == PeerConnectionError.Refused
            || (justLost && failure.Error == PeerConnectionError.Reset);
        if (gone && _known is { } known)
        {
            _known = null;
            ReportGone(known);
        }

        if (_lane == PeerLane.Main && _failure?.Error != failure.Error)
            _context.Log.Unreachable(Peer.Broker, Peer.Address, failure.Message);
        _failure = failure;
    }

    private void ReportGone(PeerIdentity peer)
    {
        if (_lane != PeerLane.Main)
            return;

        _context.Log.ProcessGone(peer.Broker, peer.Process);
        _observer.ProcessGone(peer.Broker, peer.Process);
    }

    private async Task<TimeSpan> BackOffAsync(TimeSpan before)
    {
        TimeSpan delay = before == TimeSpan.Zero ? _context.Options.FirstRetry : before * 2;
        if (delay > _context.Options.LongestRetry)
            delay = _context.Options.LongestRetry;

        using var stopWaiting = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        Task pause = Task.Delay(_context.Jitter(delay), _context.Time, stopWaiting.Token);
        Task<bool> hurried = HurriedAsync();
        await Waiting.FirstAsync(pause, hurried);
        stopWaiting.Cancel();
        if (!hurried.IsCompleted)
            _hurry.Set();
        await hurried;
        return delay;
    }

    private async Task<bool> HurriedAsync()
    {
        await _hurry.WaitAsync();
        return true;
    }
}
