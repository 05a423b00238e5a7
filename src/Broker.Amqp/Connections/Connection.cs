using System.Security.Cryptography;
using System.Text;
using Broker.Amqp.Links;
using Broker.Amqp.Wire;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Messaging;
using Broker.Server.Network;
using Broker.Server.Routing;
using Broker.Server.Security;
using Microsoft.Azure.Amqp.Framing;

namespace Broker.Amqp.Connections;

/// <summary>
/// One client's connection, from its first byte to its last. It has no socket and no clock of its own. Everything of a
/// connection runs in its <see cref="Serial"/>; other threads may only start, shut down and abort it.
/// </summary>
internal sealed class Connection
{
    public const int MaxSessions = 256;
    public const int MaxLinks = 1024;
    public const int MaxNameLength = 255;

    /// <summary>With this much on its way to the log or to the client, the connection is not read.</summary>
    private const int MaxBacklogBytes = 4 << 20;
    private const int Cost = 8 << 10;
    private const int MinHeartbeatMs = 100;

    private static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RouteTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(2);

    private readonly IClientTransport _transport;
    private readonly Serial _serial = new();
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _inputEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _ended = new();
    private readonly Dictionary<ushort, Session> _byRemoteChannel = [];
    private readonly Dictionary<ushort, Session> _byChannel = [];
    private readonly Handshake _handshake;
    private readonly Lease _memory;
    private Task _sending = Task.CompletedTask;
    private Task? _closing;
    private ITimer? _timer;
    private long _since;
    private TimeSpan _heartbeat;
    private bool _hasHeader;
    private bool _isOpen;
    private bool _isClosing;

    public Connection(IClientTransport transport, AmqpServices services)
    {
        (_transport, Services) = (transport, services);
        Stream = new FrameStream(transport, services);
        _handshake = new Handshake(transport, Stream, services.Security);
        (State, Inbound) = (new Lease(services.State), new Lease(services.Transit));
        _memory = State.NewPart();
    }

    public AmqpServices Services { get; }

    public FrameStream Stream { get; }

    /// <summary>Completes, without an exception, once the links have finished and the transport is unused.</summary>
    public Task Completion => _completion.Task;

    public string Address => _transport.RemoteAddress;

    public string ContainerId { get; private set; } = "";

    public bool IsQpidJms { get; private set; }

    /// <summary>Identifies the container in the messages that it sends.</summary>
    public long Origin { get; private set; }

    /// <summary>The largest frame that the client takes.</summary>
    public int MaxFrameBytes { get; private set; } = Frames.MinFrameBytes;

    /// <summary>The state of the connection, its links and its transactions, each of which has a part.</summary>
    public Lease State { get; }

    /// <summary>The messages that were received and are not stored yet.</summary>
    public Lease Inbound { get; }

    /// <summary>The links that have not finished, including those that are detaching.</summary>
    public List<Link> Links { get; } = [];

    public Transactions Transactions { get; } = new();

    /// <summary>Available once the connection is open.</summary>
    public ClientContext Client => field ??= new(Caller, "amqp", Services.Router, Services.Consumers, Services.Time)
    {
        State = State,
        Transit = Services.Transit,
        Guard = work => _ = GuardAsync(work),
    };

    private CallContext Caller =>
        new(_handshake.Principal, Address, ContainerId, AmqpSettings.Listener, default) { Timeout = RouteTimeout };

    public void Start() => _serial.Post(() => _ = RunAsync());

    public void Shutdown() => Post(() => BeginClose(
        LinkEnd.Interrupted,
        new AmqpFault(AmqpFault.ConnectionForced, "The broker is shutting down. Connect to another broker.")));

    public void Abort() => _transport.Abort();

    public void Send(ushort channel, Performative command)
    {
        if (Frames.HeaderBytes + command.EncodeSize <= MaxFrameBytes)
            Stream.Write(channel, command);
        else
            Fail(new AmqpFault(AmqpFault.FrameSizeTooSmall, "A response exceeds the client's max-frame-size."));
    }

    /// <summary>Closes the connection if work that nothing awaits fails.</summary>
    public async Task GuardAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (AmqpFault fault)
        {
            Fail(fault);
        }
        catch (ClientLostException)
        {
            BeginClose(LinkEnd.Lost);
        }
        catch (Exception failure)
        {
            BeginClose(LinkEnd.Lost, new AmqpFault(AmqpFault.InternalError, "The broker failed; see its log."));
            AmqpLog.Failed(Services.Logger, Address, failure);
        }
    }

    public void Forget(Session session)
    {
        if (_byChannel.Remove(session.Channel))
            session.Publisher.Release();
    }

    /// <summary>Any thread. An exception closes this connection, where it would otherwise end the process.</summary>
    private void Post(Action action) => _serial.Post(() =>
    {
        try
        {
            action();
        }
        catch (Exception failure)
        {
            _ = GuardAsync(Task.FromException(failure));
        }
    });

    private async Task RunAsync()
    {
        Interlocked.Increment(ref Services.Counts.Connections);
        _since = Services.Time.GetTimestamp();
        _sending = GuardAsync(Stream.SendAllAsync());
        using (_timer = Services.Time.CreateTimer(_ => Post(Watch), null, Tick, Tick))
        {
            await GuardAsync(ServeAsync());
            BeginClose(LinkEnd.Lost);
            if (_handshake.IsReadable)
                await GuardAsync(Stream.DiscardAsync());
            _inputEnded.SetResult();
            await _closing!;
            await _sending;
        }

        _ended.Cancel();
        _memory.Set(0);
        Interlocked.Decrement(ref Services.Counts.Connections);
        _completion.SetResult();
    }

    private async Task ServeAsync()
    {
        await _handshake.RunAsync();
        _hasHeader = true;
        if (!_memory.TryTake(Cost))
            throw AmqpFault.OutOfMemory();
        Action expel = () => Post(() => Expel("the user was deleted"));
        if (_handshake.Login is { } login)
            Services.Security!.Sessions.Track(login, expel, _ended.Token);

        // The next tick would leave time to deliver messages that are sent after the login has expired.
        using ITimer? expiry = _handshake.Lifetime is { TotalMilliseconds: > 0 and <= int.MaxValue } lifetime
            ? Services.Time.CreateTimer(_ => Post(Watch), null, lifetime, Timeout.InfiniteTimeSpan)
            : null;
        while (true)
        {
            while (!_isClosing && Stream.TryRead(out InboundFrame frame))
                Dispatch(frame);

            // The links now submit what these frames brought, and other connections get the thread.
            await Task.Yield();

            // Senders that wait for a quota or a leader leave half of the budget to deliveries.
            while (!_isClosing && (Stream.Backlog + Inbound.Bytes > MaxBacklogBytes
                || (Inbound.Bytes > 0 && Services.Transit.Used >= Services.Transit.Capacity / 2)))
            {
                await Stream.Progress.WaitAsync();
            }

            if (_isClosing)
                return;
            await Stream.ReceiveAsync(readsAhead: _isOpen);
        }
    }

    private void Dispatch(in InboundFrame frame)
    {
        switch (frame.Command)
        {
            case null:
                break;
            case Open open when !_isOpen && !frame.IsSasl:
                Accept(open);
                break;
            case var other when !_isOpen || frame.IsSasl:
                throw new AmqpFault(AmqpFault.IllegalState, $"Unexpected {other.DescriptorName}.");
            case Close close:
                BeginClose(close.Error is null ? LinkEnd.SessionEnded : LinkEnd.Lost);
                break;
            case Begin begin:
                BeginSession(frame.Channel, begin);
                break;
            case End when _byRemoteChannel.Remove(frame.Channel, out Session? ended):
                _ = GuardAsync(ended.EndAsync());
                break;
            default:
                Session session = _byRemoteChannel.GetValueOrDefault(frame.Channel)
                    ?? throw new AmqpFault(AmqpFault.IllegalState, $"Channel {frame.Channel} has no session.");
                session.Dispatch(frame);
                break;
        }
    }

    private void Accept(Open open)
    {
        if (open.ContainerId.Length > MaxNameLength || open.MaxFrameSize < Frames.MinFrameBytes
            || open.IdleTimeOut is > 0 and < MinHeartbeatMs)
        {
            throw new AmqpFault(
                AmqpFault.InvalidField,
                $"The container-id has at most {MaxNameLength} characters, max-frame-size is at least "
                + $"{Frames.MinFrameBytes}, and idle-time-out at least {MinHeartbeatMs}.");
        }

        ContainerId = open.ContainerId;
        IsQpidJms = open.Properties?["product"] is "QpidJMS";
        Origin = BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes(ContainerId)));
        MaxFrameBytes = (int)Math.Min(open.MaxFrameSize ?? uint.MaxValue, Frames.MaxFrameBytes);
        _heartbeat = TimeSpan.FromMilliseconds((open.IdleTimeOut ?? 0) / 4);
        if (_heartbeat > TimeSpan.Zero && _heartbeat < Tick)
            _timer!.Change(_heartbeat, _heartbeat);
        SendOpen(isRefused: false);
    }

    private void SendOpen(bool isRefused)
    {
        var open = new Open
        {
            ContainerId = "broker",
            MaxFrameSize = Frames.MaxFrameBytes,
            ChannelMax = MaxSessions - 1,

            // The specification advises announcing half of the real timeout.
            IdleTimeOut = (uint)(Services.IdleTimeout.TotalMilliseconds / 2),
            OfferedCapabilities = new(["ANONYMOUS-RELAY", "DELAYED_DELIVERY", "SHARED-SUBS"]),
            Properties = new() { { "product", "Broker" }, { "version", ProductVersion.Number } },
        };
        if (isRefused)
            open.Properties.Add("amqp:connection-establishment-failed", true);
        _isOpen = true;
        Send(0, open);
    }

    private void BeginSession(ushort remoteChannel, Begin begin)
    {
        if (remoteChannel >= MaxSessions || _byChannel.Count == MaxSessions)
            throw new AmqpFault(AmqpFault.ResourceLimitExceeded, $"A connection has at most {MaxSessions} sessions.");
        if (begin.RemoteChannel is not null || _byRemoteChannel.ContainsKey(remoteChannel))
            throw new AmqpFault(AmqpFault.IllegalState, $"A session cannot begin on channel {remoteChannel}.");

        ushort channel = 0;
        while (_byChannel.ContainsKey(channel))
            channel++;
        _byChannel[channel] = _byRemoteChannel[remoteChannel] = new Session(this, channel, remoteChannel, begin);
        _memory.Set(Cost + (1024L * _byChannel.Count));
    }

    private void Watch()
    {
        TimeProvider time = Services.Time;
        TimeSpan age = time.GetElapsedTime(_since);
        if (Stream.SendingSince is { } sending
            && time.GetElapsedTime(sending) >= (Inbound.IsBudgetFull ? Tick : Services.StallTimeout))
        {
            Fail(new AmqpFault(AmqpFault.ResourceLimitExceeded, "The client does not read its connection."));
            Abort();
        }
        else if (!_isOpen && age >= (Services.Security?.Protocol.HandshakeTimeout ?? OpenTimeout))
        {
            Fail(new AmqpFault(AmqpFault.ResourceLimitExceeded, "The client did not open the connection in time."));
        }
        else if (Stream.ReceivingSince is { } receiving && Services.IdleTimeout > TimeSpan.Zero
            && time.GetElapsedTime(receiving) >= Services.IdleTimeout)
        {
            Fail(new AmqpFault(AmqpFault.ResourceLimitExceeded, "The client was silent for amqp.idle.timeout.ms."));
        }
        else if (_handshake.Lifetime > TimeSpan.Zero && age >= _handshake.Lifetime)
        {
            Expel("the login expired");
        }
        else if (Services.IsInMinority())
        {
            BeginClose(LinkEnd.Interrupted, new AmqpFault(AmqpFault.ConnectionForced, RouteError.CutOff.Message));
        }

        if (_isOpen && _heartbeat > TimeSpan.Zero && time.GetElapsedTime(Stream.LastSend) >= _heartbeat)
            Stream.Write(0, null);
    }

    private void Expel(string reason)
    {
        if (_isClosing)
            return;
        Services.Security!.Audit.Disconnected(_handshake.Principal, Address, reason);
        BeginClose(LinkEnd.Interrupted, new AmqpFault(AmqpFault.UnauthorizedAccess, $"Connect again: {reason}."));
    }

    private void Fail(AmqpFault fault)
    {
        if (_isClosing)
            return;
        Interlocked.Increment(ref Services.Counts.Faults);
        AmqpLog.Closed(Services.Logger, Address, fault.ToError().Description);
        BeginClose(LinkEnd.Lost, fault);
    }

    private void BeginClose(LinkEnd end, AmqpFault? fault = null)
    {
        if (_isClosing)
            return;
        _isClosing = true;
        _closing = CloseAsync(end, fault);
    }

    // The close frame follows the outcome of every send and settlement, so a client that waits for it can exit.
    private async Task CloseAsync(LinkEnd end, AmqpFault? fault)
    {
        await Task.Yield();
        Stream.Progress.Set();
        Task stopped = StopLinksAsync(end);

        // Without a majority those outcomes are timeouts. The client repeats what is unsettled on another broker.
        await (Services.IsInMinority() ? stopped.WithinAsync(Linger, Services.Time, CancellationToken.None) : stopped);
        if (_hasHeader)
        {
            if (!_isOpen)
                SendOpen(isRefused: true);
            Send(0, new Close { Error = fault?.ToError() });
        }

        Stream.End();
        await _sending;
        if (fault is not null)
            await _inputEnded.Task.WithinAsync(Linger, Services.Time, CancellationToken.None);
        Abort();
        await stopped;
    }

    private async Task StopLinksAsync(LinkEnd end)
    {
        await Link.StopAllAsync([.. Links], end);
        _byChannel.Values.ToList().ForEach(Forget);
    }
}
