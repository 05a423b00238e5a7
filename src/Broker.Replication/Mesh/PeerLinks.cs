namespace Broker.Replication;

/// <summary>This broker's outbound connections to one peer.</summary>
internal sealed class PeerLinks(PeerMeshContext context, IPeerObserver observer, PeerAddress peer)
{
    private readonly Lock _gate = new();
    private volatile PeerLink? _largeAppends;
    private bool _isStopped;

    public PeerAddress Peer { get; } = peer;

    public PeerLink Main { get; } = new(context, observer, peer, PeerLane.Main);

    public PeerLink Bulk { get; } = new(context, observer, peer, PeerLane.Bulk);

    public void Start()
    {
        Main.Start();
        Bulk.Start();
    }

    /// <summary>
    /// A second connection of the bulk lane, so that large appends wait for no catch-up. The first call starts to dial
    /// it. Null while it is down.
    /// </summary>
    public PeerChannel? OpenLargeAppends()
    {
        if (_largeAppends is { } link)
            return link.Channel;
        lock (_gate)
        {
            if (_largeAppends is null && !_isStopped)
                (_largeAppends = new(context, observer, Peer, PeerLane.Bulk)).Start();
            return null;
        }
    }

    /// <summary>Sends this broker's cluster id to the peer.</summary>
    public void Announce()
    {
        Main.Announce();
        Bulk.Announce();
        _largeAppends?.Announce();
    }

    public void Hurry()
    {
        Main.Hurry();
        Bulk.Hurry();
        _largeAppends?.Hurry();
    }

    public void EndSessions()
    {
        Main.EndSession();
        Bulk.EndSession();
        _largeAppends?.EndSession();
    }

    public void Ping()
    {
        Main.Ping();
        Bulk.Ping();
        _largeAppends?.Ping();
    }

    /// <inheritdoc cref="PeerMesh.SampleDelay"/>
    public TimeSpan SampleDelay(bool pings)
    {
        TimeSpan longest = TimeSpan.Zero;
        foreach (PeerChannel? channel in (ReadOnlySpan<PeerChannel?>)[Main.Channel, _largeAppends?.Channel])
        {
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
        foreach (PeerLink? link in (ReadOnlySpan<PeerLink?>)[Main, _largeAppends])
        {
            if (link?.Channel?.Pings.Delay >= delay)
                link.EndSession();
        }
    }

    public async Task StopAsync()
    {
        lock (_gate)
            _isStopped = true;
        await Main.StopAsync();
        await Bulk.StopAsync();
        if (_largeAppends is { } link)
            await link.StopAsync();
    }
}
