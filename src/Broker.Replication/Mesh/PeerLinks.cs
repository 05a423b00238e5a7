namespace Broker.Replication;

/// <summary>
/// This broker's outbound connections to one peer: main, catch-up, and those for appends and urgent calls, which are
/// dialled on first use. The peer sees the latter as connections of the bulk lane, of which every release accepts any
/// number.
/// </summary>
internal sealed class PeerLinks
{
    private readonly Lock _gate = new();
    private readonly PeerMeshContext _context;
    private readonly IPeerObserver _observer;
    private readonly PeerLink?[] _large;
    private readonly PeerLink?[] _small;
    private readonly PeerMemory _largeBudget;
    private readonly List<Task> _closing = [];

    /// <summary>The links that were started.</summary>
    private volatile PeerLink[] _all;
    private volatile bool _spreadsSmallAppends;
    private PeerLink? _urgent;
    private bool _isStopped;

    public PeerLinks(PeerMeshContext context, IPeerObserver observer, PeerAddress peer)
    {
        (_context, _observer, Peer) = (context, observer, peer);
        _large = new PeerLink?[context.Options.AppendConnections];
        _small = new PeerLink?[_large.Length];
        _largeBudget = new(context.Options.DataQueueBytes);
        Main = new(context, observer, peer, PeerLane.Main) { SendBudget = new(context.Options.DataQueueBytes) };
        Bulk = new(context, observer, peer, PeerLane.Bulk);
        _all = [Main, Bulk];
    }

    public PeerAddress Peer { get; }

    public PeerLink Main { get; }

    public PeerLink Bulk { get; }

    /// <summary>Whether small appends are frequent. Rare ones cost less on the main connection.</summary>
    public bool SpreadsSmallAppends => _spreadsSmallAppends;

    /// <inheritdoc cref="PeerLinkState.HasExited"/>
    /// <remarks>
    /// A process that ends with unread data resets that connection. Pings reach both lanes at once, so the connection
    /// that the peer dialled counts too.
    /// </remarks>
    public bool HasExited => Main is { HasStopped: true, Failure.Error: PeerConnectionError.Refused }
        && (Main.WasClosed || Bulk.WasClosed || WasInboundClosed);

    private bool WasInboundClosed => !_context.Inbound.ContainsKey(Peer.Broker)
        && _context.InboundClosedAt.TryGetValue(Peer.Broker, out long closedAt) && Main.EndedNear(closedAt);

    private IEnumerable<PeerLink> ForNewEntries => _all.Where(link => link != Bulk && link != _urgent);

    public void Start()
    {
        Main.Start();
        Bulk.Start();
    }

    /// <summary>
    /// The connection for one sender's large or small appends. The first call starts to dial it. Null while it is down,
    /// or if the appends belong on the main connection.
    /// </summary>
    public PeerChannel? OpenAppends(int sender, bool areLarge)
    {
        if (!areLarge && !_spreadsSmallAppends)
            return null;

        PeerLink?[] links = areLarge ? _large : _small;
        int index = sender % links.Length;
        if (Volatile.Read(ref links[index]) is { } open)
            return SessionOf(open);
        if (links.Length == 1 || Main.Failure is null)
            Dial(ref links[index], areLarge ? _largeBudget : Main.SendBudget);
        return null;
    }

    /// <inheritdoc cref="PeerCallPath.Urgent"/>
    public PeerLink OpenUrgent()
    {
        if (Volatile.Read(ref _urgent) is { } open)
            return SessionOf(open) is null ? Bulk : open;
        Dial(ref _urgent, budget: null);
        return Bulk;
    }

    /// <summary>Sends this broker's cluster id to the peer.</summary>
    public void Announce() => Array.ForEach(_all, static link => link.Announce());

    public void Hurry() => Array.ForEach(_all, static link => link.Hurry());

    public void EndSessions() => Array.ForEach(_all, static link => link.EndSession());

    /// <summary>Call once per ping interval.</summary>
    public void Ping()
    {
        Array.ForEach(_all, static link => link.Ping());
        if (_small.Length == 1)
            return;

        lock (_gate)
        {
            if (_isStopped)
                return;

            _closing.RemoveAll(static closing => closing.IsCompleted);
            CountAndCloseIdle(_large);
            long recent = Main.CountAppends() + CountAndCloseIdle(_small);

            // Every change costs each group a round trip, so the rate must fall much lower before they return.
            _spreadsSmallAppends = recent * (_spreadsSmallAppends ? 8 : 1) >= _context.Options.FrequentAppends;
        }
    }

    /// <inheritdoc cref="PeerMesh.SampleDelay"/>
    public TimeSpan SampleDelay(bool pings)
    {
        TimeSpan longest = TimeSpan.Zero;
        foreach (PeerLink link in ForNewEntries)
        {
            PeerChannel? channel = link.Channel;
            if (channel?.Pings.Delay is { } delay && delay > longest)
                longest = delay;
            if (pings && channel is { Pings.AwaitsPong: false })
                channel.Ping();
        }

        return longest;
    }

    /// <inheritdoc cref="PeerMesh.DropBacklogs"/>
    public void DropBacklogs(TimeSpan delay)
    {
        foreach (PeerLink link in ForNewEntries)
        {
            if (link.Channel?.Pings.Delay >= delay)
                link.EndSession();
        }
    }

    public async Task StopAsync()
    {
        lock (_gate)
            _isStopped = true;
        foreach (PeerLink link in _all)
            await link.StopAsync();
        await Waiting.AllAsync(_closing);
    }

    /// <summary>The link's session, unless it is with another process than the main one.</summary>
    private PeerChannel? SessionOf(PeerLink link) =>
        link.Channel is { } found && found.Remote.Process == Main.Channel?.Remote.Process ? found : null;

    private void Dial(ref PeerLink? slot, PeerMemory? budget)
    {
        lock (_gate)
        {
            if (slot is not null || _isStopped)
                return;

            var link = new PeerLink(_context, _observer, Peer, PeerLane.Bulk) { SendBudget = budget };
            _all = [.. _all, link];
            Volatile.Write(ref slot, link);
            link.Start();
        }
    }

    private async Task CloseAsync(PeerLink link)
    {
        _all = Array.FindAll(_all, other => other != link);
        await link.StopAsync();
    }

    // They also close without a session, so that their handshakes do not crowd out the main ones when the peer returns.
    private long CountAndCloseIdle(PeerLink?[] links)
    {
        long appends = 0;
        for (int i = 0; i < links.Length; i++)
        {
            if (links[i] is not { } link)
                continue;

            appends += link.CountAppends();
            if (link.IdleIntervals < _context.Options.MaxIdleIntervals && Main.Channel is not null)
                continue;

            Volatile.Write(ref links[i], null);
            _closing.Add(CloseAsync(link));
        }

        return appends;
    }
}
