using Broker.Chaos.Clusters;
using Broker.Chaos.Network;
using Broker.Chaos.Programs.Traces;
using Broker.Chaos.Workloads.Liveness;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>What the proxy has forwarded for the program, in all protocols.</summary>
/// <param name="Received">The records that it received.</param>
/// <param name="Written">Its messages that write records.</param>
/// <param name="Committed">Its commits and acknowledgements.</param>
internal readonly record struct ProgramWork(long Received, long Written, long Committed);

/// <summary>Observes the program's messages in the client proxy, and holds them back for faults. Thread-safe.</summary>
internal sealed class ProgramTraffic
{
    public const string RejectionText = "The chaos test rejected this write. Nothing was written.";

    private readonly Lock _gate = new();
    private readonly Func<SocketPorts, Task<int>> _findInstance;
    private readonly Func<long> _clock;
    private readonly KafkaOffsets _offsets;
    private readonly HttpCalls _calls;

    /// <summary>Cancelling an instance's source closes its connections.</summary>
    private readonly Dictionary<int, CancellationTokenSource> _connections = [];

    private readonly Dictionary<int, long> _lastCommits = [];
    private Trap[] _traps = [];
    private Trap? _interruption;
    private (long First, long Last)? _active;

    /// <param name="findInstance">Returns the instance that has opened a connection.</param>
    /// <param name="clock">The history's clock.</param>
    public ProgramTraffic(Func<SocketPorts, Task<int>> findInstance, Func<long> clock)
    {
        (_findInstance, _clock, Trail) = (findInstance, clock, new(clock));
        (_offsets, _calls, Usage) = (new(Trail), new(Trail), new(Trail));
    }

    public ProgramSessions Sessions { get; } = new();

    public RecordTrail Trail { get; }

    public ClientUsage Usage { get; }

    public ProgramWork Work { get; private set; }

    /// <summary>The proxy's first internal error. It closed a connection, so the run is inconclusive.</summary>
    public string? Failure { get; private set; }

    /// <summary>Whether the program has ever requested records or joined a group.</summary>
    public bool Consumes => (Seen & (Moment.Read | Moment.Rejoin | Moment.RebalanceNotice)) != 0;

    /// <summary>The moments that the program has ever reached.</summary>
    public Moment Seen { get; private set; }

    /// <summary>Whether any of those came from the process group of an instance.</summary>
    public bool HasKnownSender { get; private set; }

    /// <summary>The number of messages at <see cref="Moment.Rejoin"/>.</summary>
    public int Rejoins { get; private set; }

    /// <summary>The time between an instance's last two messages at <see cref="Moment.Commit"/>.</summary>
    public TimeSpan CommitInterval { get; private set; }

    /// <summary>The times of the program's first and last request; null if it has sent none.</summary>
    public (long First, long Last)? Active
    {
        get
        {
            lock (_gate)
                return _active;
        }
    }

    /// <summary>Called for each write, one at a time. It may reject the write.</summary>
    public Action<Exchange>? OnOutput { get; set; }

    /// <summary>Recognizes the Kafka connections of the user's other commands, which are only forwarded.</summary>
    public Func<SocketPorts, Task<bool>> IsHelper { get; set; } = _ => Task.FromResult(false);

    /// <inheritdoc cref="Trap"/>
    public Trap Hold(Moment moments, bool isOnce = false, Action<Exchange>? onCaught = null, int? instance = null)
    {
        Trap trap = new(moments, isOnce, onCaught, instance);
        lock (_gate)
            _traps = [.. _traps.Where(each => !each.IsReleased), trap];
        return trap;
    }

    /// <summary>Closes the program's connections, and each new one until the result is disposed.</summary>
    public IDisposable Interrupt()
    {
        Trap interruption = new(Moment.None, isOnce: false);
        int[] instances;
        lock (_gate)
            (_interruption, instances) = (interruption, [.. _connections.Keys]);
        Array.ForEach(instances, Close);
        return interruption;
    }

    /// <summary>Records that an instance has exited, and discards its undelivered messages.</summary>
    public void Disconnect(int instance)
    {
        Trail.NoteExit(instance);
        Close(instance);
        _offsets.ForgetPositions(instance);
        lock (_gate)
            _lastCommits.Remove(instance);
    }

    /// <summary>The run's own clients use only the proxy's Kafka listeners, and have known client ids.</summary>
    public async Task ForwardAsync(ProxiedConnection connection, CancellationToken closing)
    {
        if (connection.Protocol != ClientProtocol.Kafka)
        {
            await ForwardProgramAsync(connection, [], closing);
            return;
        }

        byte[] first = await Frames.ReadAsync(connection.Client, closing);
        string? clientId = Frames.ParseRequest(first).Header.ClientId;
        if (clientId == ExtraMember.ClientId)
        {
            await ExtraMember.ForwardAsync(connection, first, Sessions, closing);
        }
        else if (clientId is NodeCluster.ClientId or Probes.Prefix || await IsHelper(connection.Ports))
        {
            await connection.Server.WriteAsync(first, closing);
            await connection.CopyAsync(closing);
        }
        else
        {
            await ForwardProgramAsync(connection, first, closing);
        }
    }

    public void NoteRequest()
    {
        lock (_gate)
            _active = (_active?.First ?? _clock(), _clock());
    }

    /// <summary>Records a message, and waits while a fault holds it back.</summary>
    /// <exception cref="IOException">A fault has dropped it, so its connection must close.</exception>
    public async Task PassAsync(Exchange exchange, CancellationToken token)
    {
        (Moment moment, Trap[] traps) = Observe(exchange);
        Usage.Note(exchange);
        Trail.Note(exchange.Instance, exchange.Marks, RecordSteps.OnArrival);
        try
        {
            foreach (Trap trap in traps)
                await trap.PassAsync(exchange, moment).WaitAsync(token);
            token.ThrowIfCancellationRequested();
            if (exchange.IsDropped)
                throw new IOException($"a fault dropped the {exchange.Name}");
        }
        catch (Exception failure) when (ProxyListeners.IsDisconnect(failure))
        {
            Trail.Note(exchange.Instance, exchange.Marks, RecordSteps.OnDrop);
            throw;
        }

        Trail.Note(
            exchange.Instance, exchange.Marks, exchange.IsRejected ? RecordSteps.OnRejection : RecordSteps.OnForward);
        lock (_gate)
        {
            Work = new(
                Work.Received + exchange.Records,
                Work.Written + (moment == Moment.Output && !exchange.IsRejected ? 1 : 0),
                Work.Committed + ((moment & (Moment.Commit | Moment.TransactionOffsets)) != 0 ? 1 : 0));
        }
    }

    private (Moment Moment, Trap[] Traps) Observe(Exchange exchange)
    {
        Moment moment = exchange.Moment;
        if (exchange is KafkaExchange kafka)
        {
            _offsets.Observe(kafka);
            moment |= Sessions.Observe(kafka) | (kafka.Records > 0 ? Moment.Delivery : Moment.None);
        }

        lock (_gate)
        {
            // Replies and notifications often use automatic acknowledgement, and commit nothing of the input.
            if (moment == Moment.SettledDelivery && exchange.Marks is []
                && (Trail.KnowsDeliveries || Seen.HasFlag(Moment.OneWayCommit)))
            {
                moment = Moment.Delivery;
            }

            Seen |= moment;
            HasKnownSender |= moment != Moment.None && exchange.Instance != Callers.Unknown;
            Rejoins += moment == Moment.Rejoin ? 1 : 0;
            if (moment.HasFlag(Moment.Commit))
                NoteCommit(exchange.Instance);

            // A consumer with automatic acknowledgement sends nothing while it works.
            if (exchange.Records > 0)
                NoteRequest();
            if (moment == Moment.Output)
                OnOutput?.Invoke(exchange);
            return (moment, _traps);
        }
    }

    private void NoteCommit(int instance)
    {
        if (_lastCommits.TryGetValue(instance, out long last) || CommitInterval == TimeSpan.Zero)
            CommitInterval = TimeSpan.FromSeconds((_clock() - Math.Max(last, _active?.First ?? 0)) / 1e9);
        _lastCommits[instance] = _clock();
    }

    private async Task ForwardProgramAsync(ProxiedConnection connection, byte[] first, CancellationToken closing)
    {
        int instance = await _findInstance(connection.Ports);
        CancellationToken closed;
        lock (_gate)
        {
            if (_interruption is { IsReleased: false })
                return;
            closed = (_connections.GetValueOrDefault(instance) ?? (_connections[instance] = new())).Token;
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(closing, closed);
        ProgramConnection? parsed = connection.Protocol switch
        {
            ClientProtocol.Kafka => new KafkaConnection(connection, instance, this, first),
            ClientProtocol.Amqp => await AmqpConnection.OpenAsync(connection, instance, this, end.Token),
            ClientProtocol.Http => new HttpConnection(connection, instance, this, _calls),
            _ => null,
        };
        try
        {
            await (parsed?.ForwardAsync(end.Token) ?? connection.CopyAsync(end.Token));
        }
        catch (Exception failure) when (!ProxyListeners.IsDisconnect(failure))
        {
            Failure ??= $"the proxy could not read the program's {connection.Protocol} traffic: {failure.Message}";
        }

        // A message that is still held in the other direction must not count as forwarded later.
        await end.CancelAsync();
    }

    private void Close(int instance)
    {
        CancellationTokenSource? connections;
        lock (_gate)
            _connections.Remove(instance, out connections);
        connections?.Cancel();
    }
}
