namespace Broker.Replication;

/// <summary>This broker's outbound connections to one peer.</summary>
internal sealed class PeerLinks(PeerMeshContext context, IPeerObserver observer, PeerAddress peer)
{
    public PeerAddress Peer { get; } = peer;

    public PeerLink Main { get; } = new(context, observer, peer, PeerLane.Main);

    public PeerLink Bulk { get; } = new(context, observer, peer, PeerLane.Bulk);

    public void Start()
    {
        Main.Start();
        Bulk.Start();
    }

    /// <summary>Sends this broker's cluster id to the peer.</summary>
    public void Announce()
    {
        Main.Announce();
        Bulk.Announce();
    }

    public void Hurry()
    {
        Main.Hurry();
        Bulk.Hurry();
    }

    public void Ping()
    {
        Main.Ping();
        Bulk.Ping();
    }

    public async Task StopAsync()
    {
        await Main.StopAsync();
        await Bulk.StopAsync();
    }
}
