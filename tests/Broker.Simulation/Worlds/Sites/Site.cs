using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Simulation.Metadata;
using Broker.Simulation.Network;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>The hosts of a site, their networks, and a metadata group for each cluster that they have run.</summary>
internal sealed class Site : IMetadataStore
{
    private const int MaxVoters = 3;

    private readonly SiteWorld _world;
    private readonly BrokerId[] _voters;
    private readonly List<MetadataGroup> _groups = [];

    public Site(SiteWorld world, string name, int firstId, string[] settings)
    {
        (_world, Name) = (world, name);
        Network = new SimulatedNetwork(world.Queue) { Delay = world.Queue.Draw(500, 20_000) };
        ClientNetwork = new ClientNetwork(world.Queue) { Delay = world.Queue.Draw(500, 20_000) };
        Ids = [.. Enumerable.Range(firstId, world.OneOf(1, 3, 3, 3, 5)).Select(id => new BrokerId(id))];
        _voters = [.. Ids.Take(MaxVoters)];
        int racks = world.OneOf(0, 0, 2, 3);
        Hosts = [.. Ids.Select(id => new SiteMachine(world, this, OptionsOf(id, racks, settings)))];
        Faults = new MachineFaults(world.Queue, Network, Hosts) { IsRunning = true };
    }

    public string Name { get; }

    public BrokerId[] Ids { get; }

    public SiteMachine[] Hosts { get; }

    public SimulatedNetwork Network { get; }

    public ClientNetwork ClientNetwork { get; }

    public MachineFaults Faults { get; }

    public bool IsServing => Array.TrueForAll(Hosts, host => host.Node is { IsReady: true });

    public SiteMachine Host(BrokerId id) => Hosts[id.Value - Ids[0].Value];

    /// <summary>Null until a host has been promoted to that cluster.</summary>
    /// <param name="cluster">Empty for the first cluster.</param>
    public MetadataGroup? GroupOf(ClusterId cluster) => cluster.IsEmpty
        ? _groups.Find(group => group.Origin.Index == 0) ?? AddGroup(ClusterImage.Empty)
        : _groups.Find(group => group.Image.ClusterId == cluster);

    public override string ToString() => $"{Name}: brokers {string.Join(',', Ids)}";

    StoredMetadata IMetadataStore.Read(string directory) => StoredMetadata.None;

    int IMetadataStore.ReadLevel(string directory) => 0;

    void IMetadataStore.Replace(string directory, BrokerId self, Incarnation incarnation, StoredMetadata metadata)
    {
        MetadataGroup group = GroupOf(metadata.Image.ClusterId) ?? AddGroup(metadata.Image);
        if (ImageHash.Of(group.Origin) != ImageHash.Of(metadata.Image))
            _world.Findings.Add($"Diverged: {Host(self).Name} is promoted with other metadata than its peers");
    }

    private MetadataGroup AddGroup(ClusterImage origin)
    {
        _groups.Add(new MetadataGroup(_world.Queue, _voters, Reaches)
        {
            Origin = origin,
            HasHungDisk = broker => Host(broker).Pace.IsHung,
        });
        _groups[^1].Begin();
        return _groups[^1];
    }

    private bool Reaches(BrokerId from, BrokerId to) =>
        Host(from).IsThere && Host(to).IsThere && Network.CanDial(from, to);

    private BrokerOptions OptionsOf(BrokerId id, int racks, string[] settings)
    {
        string[] all =
        [
            $"broker.id={id}", $"data.dir={SiteMachine.Root}", $"site.name={Name}",
            $"site.brokers={string.Join(',', Ids)}", $"broker.rack={(racks > 0 ? $"{Name}-{id.Value % racks}" : "")}",
            $"listeners.client.bind={ClientNetwork.AddressOf(id)}", $"peer.bind={SimulatedNetwork.AddressOf(id)}",
            $"metadata.voters={string.Join(',', _voters.Select(each => $"{each}@{SimulatedNetwork.AddressOf(each)}"))}",
            "remote.storage.url=s3://simulated/cluster", "log.retention.check.interval.ms=1000",
            "balancer.enable=false", "allow.insecure.listeners=true", .. settings,
        ];
        BrokerOptions loaded = BrokerOptionsLoader.Load("simulated", "{}", [], [.. all.Select(each => $"--{each}")]);
        return loaded with
        {
            RemoteStorage = loaded.RemoteStorage with { RequestTimeout = _world.StoreTimeout },
            DiskReserveBytes = 0,
            DiskStallTimeout = TimeSpan.Zero,
            JournalBytes = _world.JournalBytes,
            TailCacheBytes = 32 << 10,
        };
    }
}
