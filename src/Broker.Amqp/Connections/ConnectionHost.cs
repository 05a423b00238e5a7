using System.Security.Cryptography.X509Certificates;
using Broker.Amqp.Rabbit;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Network;
using Broker.Server.Network.Secure;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Security.Sasl;
using Broker.Storage;

namespace Broker.Amqp.Connections;

/// <summary>
/// One client's connection, from its first byte to its last: TLS, the choice of the AMQP version, backpressure,
/// timeouts and closing. It has no socket and no clock of its own. Everything of a connection runs in its
/// <see cref="Serial"/>; other threads may only start, describe, shut down and abort it.
/// </summary>
internal sealed class ConnectionHost
{
    /// <summary>With this much on its way to the log or to the client, the connection is not read.</summary>
    private const int MaxBacklogBytes = 4 << 20;
    private const int Cost = 8 << 10;

    private static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RouteTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan OrderlyLinger = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxLinger = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(2);

    private readonly IClientTransport _transport;
    private readonly Serial _serial = new() { Meter = new LoopMeter("amqp") };
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _inputEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _ended = new();
    private MemoryBudget _inboundBudget;
    private IProtocolConnection? _protocol;
    private Task _sending = Task.CompletedTask;
    private Task? _closing;
    private ITimer? _timer;
    private ITimer? _loginExpiry;
    private long _since;
    private TimeSpan _heartbeat;
    private bool _isReadable;
    private bool _isShuttingDown;

    public ConnectionHost(IClientTransport transport, AmqpServices services)
    {
        (_transport, Services, IdleTimeout) = (transport, services, services.IdleTimeout);
        Stream = new FrameStream(transport, services);
        (State, Inbound) = (new Lease(services.State), new Lease(_inboundBudget = services.Transit));
        Memory = State.NewPart();
    }

    public AmqpServices Services { get; }

    public FrameStream Stream { get; }

    /// <summary>Completes, without an exception, once all work has finished and the transport is unused.</summary>
    public Task Completion => _completion.Task;

    /// <summary>Null until the client has chosen the AMQP version.</summary>
    public IProtocolConnection? Protocol => _protocol;

    public string Address => _transport.RemoteAddress;

    public Principal Principal { get; private set; } = Principal.Anonymous;

    /// <summary>The latest SASL login, if any.</summary>
    public Login? Login { get; private set; }

    public X509Certificate? Certificate => (_transport as TlsTransport)?.Certificate;

    /// <summary>The state of the connection, its links and its transactions, each of which has a part.</summary>
    public Lease State { get; }

    /// <summary>The part of <see cref="State"/> that ends with the connection.</summary>
    public Lease Memory { get; }

    /// <summary>The messages that were received and are not stored yet.</summary>
    public Lease Inbound { get; private set; }

    /// <summary>Zero: the client need not send heartbeats.</summary>
    public TimeSpan IdleTimeout { get; set; }

    public bool IsClosing { get; private set; }

    /// <summary>The close frame is sent, and what the client sent before it saw that is still handled.</summary>
    public bool IsDraining { get; private set; }

    // Senders that wait for a quota or a leader leave half of the budget to deliveries.
    private bool IsBacklogged => Stream.Backlog + Inbound.Bytes > MaxBacklogBytes
        || (Inbound.Bytes > 0 && _inboundBudget.Used >= _inboundBudget.Limit / 2);

    private bool KeepsReading => !IsClosing && (IsDraining || !_sending.IsCompleted);

    public void Start() => _serial.Post(() => _ = RunAsync());

    public void Shutdown() => ForceClose("The broker is shutting down. Connect to another broker.");

    public void ForceClose(string reason) =>
        Post(() => _ = GuardAsync(ShutDownAsync(new(AmqpFault.ConnectionForced, reason))));

    public void Abort() => _transport.Abort();

    /// <summary>Replaces the budget of <see cref="Inbound"/>, before its first use.</summary>
    public void ChargeInputTo(MemoryBudget budget) => Inbound = new Lease(_inboundBudget = budget);

    /// <param name="protocol">The name under which its consumers are listed.</param>
    public ClientContext CreateClient(string clientId, string protocol)
    {
        CallContext caller = new(Principal, Address, clientId, AmqpSettings.Listener, default);
        return new(caller with { Timeout = RouteTimeout }, protocol, Services.Router, Services.Consumers, Services.Time)
        {
            State = State,
            Transit = Services.Transit,
            Guard = work => _ = GuardAsync(work),
        };
    }

    /// <summary>Closes the connection when its latest login expires or its user is deleted.</summary>
    /// <param name="lifetime">Zero without a limit.</param>
    public void LogIn(Login login, TimeSpan lifetime)
    {
        if (IsClosing)
            return;
        (Login, Principal) = (login, login.Principal);
        Services.Security!.Sessions.Track(login, () => Post(() => Expel(UserSessions.Reason)), _ended.Token);
        _loginExpiry?.Dispose();
        _loginExpiry = lifetime <= TimeSpan.Zero ? null : Services.Time.CreateTimer(
            _ => Post(() => Expel("the login expired")), null, lifetime, Timeout.InfiniteTimeSpan);
    }

    /// <param name="interval">Zero for none.</param>
    public void SendHeartbeats(TimeSpan interval)
    {
        _heartbeat = interval;
        if (interval > TimeSpan.Zero && interval < Tick)
            _timer!.Change(interval, interval);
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
            BeginClose(ConsumerEnd.Lost);
        }
        catch (Exception failure)
        {
            BeginClose(ConsumerEnd.Lost, new AmqpFault(AmqpFault.InternalError, "The broker failed; see its log."));
            AmqpLog.Failed(Services.Logger, Address, failure);
        }
    }

    public void Expel(string reason)
    {
        if (IsClosing)
            return;
        Services.Security!.Audit.Disconnected(Principal, Address, reason);
        BeginClose(ConsumerEnd.Interrupted, new AmqpFault(AmqpFault.UnauthorizedAccess, $"Connect again: {reason}."));
    }

    public void Fail(AmqpFault fault)
    {
        if (IsClosing)
            return;
        Interlocked.Increment(ref Services.Counts.Faults);
        AmqpLog.Closed(Services.Logger, Address, AmqpFault.Printable(fault.Message));
        BeginClose(ConsumerEnd.Lost, fault);
    }

    public void BeginClose(ConsumerEnd end, AmqpFault? fault = null)
    {
        if (IsClosing)
            return;
        IsClosing = true;
        _closing = CloseAsync(IsDraining ? ConsumerEnd.Interrupted : end, fault);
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
            BeginClose(ConsumerEnd.Lost);
            if (_protocol is RabbitConnection rabbit)
                await GuardAsync(rabbit.SkipFramesAsync());
            if (_isReadable)
                await GuardAsync(Stream.DiscardAsync());
            _inputEnded.SetResult();
            await _closing!;
            await _sending;
        }

        _loginExpiry?.Dispose();
        _ended.Cancel();
        Memory.Set(0);
        Interlocked.Decrement(ref Services.Counts.Connections);
        _serial.Meter!.Dispose();
        _completion.SetResult();
    }

    private async Task ServeAsync()
    {
        if (_transport is TlsTransport tls)
            Principal = await tls.HandshakeAsync();
        _isReadable = true;
        byte[] header = await Stream.ReadProtocolHeaderAsync();
        _protocol = RabbitFrames.IsProtocolHeader(header) ? new RabbitConnection(this) : new Connection(this);
        await _protocol.HandshakeAsync(header);
        if (!Memory.TryTake(Cost))
            throw AmqpFault.OutOfMemory();
        while (true)
        {
            _protocol.Dispatch();

            // The publishers now submit what these frames brought, and other connections get the thread.
            await Task.Yield();
            while (KeepsReading && IsBacklogged)
                await Stream.Progress.WaitAsync();
            if (!KeepsReading)
                return;
            await Stream.ReceiveAsync(readsAhead: _protocol.IsOpen);
        }
    }

    private async Task ShutDownAsync(AmqpFault fault)
    {
        _isShuttingDown = true;

        // Other clients get their outcomes first, and send the rest again. This one would not know what to repeat.
        if (!IsClosing && !IsDraining && _protocol is RabbitConnection { PublishesUnconfirmed: true })
        {
            IsDraining = true;
            _protocol.WriteClose(fault);
            Stream.End();
            await Task.Delay(Linger, Services.Time);
        }

        BeginClose(ConsumerEnd.Interrupted, fault);
    }

    private void Watch()
    {
        TimeProvider time = Services.Time;
        bool isTransitFull = Services.Transit.IsFull;
        if (Stream.SendingSince is { } sending
            && time.GetElapsedTime(sending) >= (isTransitFull ? Tick : Services.StallTimeout))
        {
            Fail(new AmqpFault(AmqpFault.ResourceLimitExceeded, "The client does not read its connection."));
            Abort();
        }
        else if (_protocol is not { IsOpen: true }
            && time.GetElapsedTime(_since) >= (Services.Security?.Protocol.HandshakeTimeout ?? OpenTimeout))
        {
            Fail(new AmqpFault(AmqpFault.ResourceLimitExceeded, "The client did not open the connection in time."));
        }
        else if (Stream.ReceivingSince is { } receiving && IdleTimeout > TimeSpan.Zero
            && time.GetElapsedTime(receiving) >= IdleTimeout)
        {
            Fail(_protocol is RabbitConnection
                ? new AmqpFault(AmqpFault.ConnectionForced, "The client missed its heartbeats.")
                : new AmqpFault(AmqpFault.ResourceLimitExceeded, "The client was silent for amqp.idle.timeout.ms."));
        }
        else if (Services.IsInMinority())
        {
            BeginClose(ConsumerEnd.Interrupted, new AmqpFault(AmqpFault.ConnectionForced, RouteError.CutOff.Message));
        }

        // A blocked publisher is not read, so only a failing send shows that it has left.
        bool isBlocked = _protocol is RabbitConnection && IsBacklogged;
        if (isBlocked || (_heartbeat > TimeSpan.Zero && time.GetElapsedTime(Stream.LastSend) >= _heartbeat))
            _protocol!.SendHeartbeat();
    }

    // The close frame follows the outcome of every send and settlement, so a client that waits for it can exit.
    private async Task CloseAsync(ConsumerEnd end, AmqpFault? fault)
    {
        await Task.Yield();
        Stream.Progress.Set();
        Task stopped = GuardAsync(_protocol?.StopAsync(end) ?? Task.CompletedTask);

        // Without a majority those outcomes are timeouts. The client repeats what is unsettled on another broker.
        await (Services.IsInMinority() ? stopped.WithinAsync(Linger, Services.Time, CancellationToken.None) : stopped);
        _protocol?.WriteClose(fault);
        Stream.End();
        await _sending;

        // An AMQP 0-9-1 client closes the socket itself, and some report an error if the broker is first.
        if (fault is not null || _protocol is RabbitConnection)
            await LingerAsync(fault is null ? OrderlyLinger : Linger);

        // A reset would discard the frames that a slow client has not received yet.
        _transport.BeginLast();
        Abort();
        await stopped;
    }

    /// <summary>
    /// Waits until the client closes its socket, or is silent for some time. A slow client may still be writing frames
    /// that it queued before its close, and would get a reset instead of the close frame.
    /// </summary>
    private async Task LingerAsync(TimeSpan silence)
    {
        (TimeProvider time, long start) = (Services.Time, Services.Time.GetTimestamp());
        while (!await _inputEnded.Task.WithinAsync(Linger, time, CancellationToken.None))
        {
            bool isSilent =
                Stream.ReceivingSince is { } since && time.GetElapsedTime(Math.Max(since, start)) >= silence * 0.9;
            if (isSilent || _isShuttingDown || _protocol is not { IsOpen: true }
                || time.GetElapsedTime(start) >= MaxLinger)
            {
                return;
            }
        }
    }
}
