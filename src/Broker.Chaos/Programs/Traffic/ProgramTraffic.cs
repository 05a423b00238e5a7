using Broker.Chaos.Clusters;
using Broker.Chaos.Network;
using Broker.Chaos.Workloads.Liveness;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>Observes the program's requests in the client proxy, and holds them back for faults. Thread-safe.</summary>
/// <param name="findInstance">Returns the instance that has opened a connection.</param>
/// <param name="clock">The history's clock.</param>
internal sealed class ProgramTraffic(Func<SocketPorts, Task<int>> findInstance, Func<long> clock)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<int, CancellationTokenSource> _exits = [];
    private Trap[] _traps = [];
    private long? _lastCommit;
    private (long First, long Last)? _active;

    public ProgramSessions Sessions { get; } = new();

    /// <summary>The moments that the program has ever reached.</summary>
    public Moment Seen { get; private set; }

    /// <summary>Whether any of those came from the process group of an instance.</summary>
    public bool HasKnownSender { get; private set; }

    /// <summary>The number of messages at <see cref="Moment.Rejoin"/>.</summary>
    public int Rejoins { get; private set; }

    /// <summary>The time between the last two messages at <see cref="Moment.Commit"/>.</summary>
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

    /// <summary>Called for each Produce request, one at a time. It may reject the request.</summary>
    public Action<Exchange>? OnOutput { get; set; }

    public Trap Hold(Moment moments, bool isOnce = false)
    {
        Trap trap = new(moments, isOnce);
        lock (_gate)
            _traps = [.. _traps.Where(each => !each.IsReleased), trap];
        return trap;
    }

    /// <summary>Discards the undelivered messages of an instance that has exited.</summary>
    public void Disconnect(int instance)
    {
        CancellationTokenSource? exit;
        lock (_gate)
            _exits.Remove(instance, out exit);
        exit?.Cancel();
    }

    /// <summary>Every connection that lacks one of the run's own client ids belongs to the program.</summary>
    public async Task ForwardAsync(ProxiedConnection connection, CancellationToken closing)
    {
        byte[] first = await Frames.ReadAsync(connection.Client, closing);
        switch (Frames.ParseRequest(first).Header.ClientId)
        {
            case NodeCluster.ClientId or Probes.Prefix:
                await connection.Server.WriteAsync(first, closing);
                await connection.CopyAsync(closing);
                break;
            case ExtraMember.ClientId:
                await ExtraMember.ForwardAsync(connection, first, Sessions, closing);
                break;
            default:
                int instance = await findInstance(connection.Ports);
                using (var end = CancellationTokenSource.CreateLinkedTokenSource(closing, ExitOf(instance)))
                    await new ProgramConnection(connection, instance, this).ForwardAsync(first, end.Token);
                break;
        }
    }

    public void NoteRequest()
    {
        lock (_gate)
            _active = (_active?.First ?? clock(), clock());
    }

    /// <summary>Records a message, and waits while a fault holds it back.</summary>
    public async Task PassAsync(Exchange exchange, CancellationToken token)
    {
        Moment moment = exchange.Moment | Sessions.Observe(exchange);
        Trap[] traps;
        lock (_gate)
        {
            Seen |= moment;
            HasKnownSender |= exchange.Instance != Callers.Unknown;
            Rejoins += moment == Moment.Rejoin ? 1 : 0;
            if (moment == Moment.Commit)
            {
                CommitInterval = TimeSpan.FromSeconds((clock() - (_lastCommit ?? _active!.Value.First)) / 1e9);
                _lastCommit = clock();
            }

            if (moment == Moment.Output)
                OnOutput?.Invoke(exchange);
            traps = _traps;
        }

        foreach (Trap trap in traps)
            await trap.PassAsync(exchange, moment).WaitAsync(token);
    }

    private CancellationToken ExitOf(int instance)
    {
        lock (_gate)
            return (_exits.GetValueOrDefault(instance) ?? (_exits[instance] = new())).Token;
    }
}
