using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Simulation.Metadata;
using Broker.Simulation.Network;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>The hosts of a site, their networks, and a metadata group for each cluster that they have run.</summary>
internal sealed class Site
{
    public const string StoreSetting = "remote.storage.url=s3://simulated/cluster";

    private const int MaxVoters = 3;

    private readonly BucketWorld _world;
    private readonly BrokerId[] _voters;
    private readonly List<MetadataGroup> _groups = [];

    /// <param name="settings">Gets the ids of all brokers.</param>
    /// <param name="brokers">Drawn by default.</param>
    public Site(BucketWorld world, string name, int firstId, Func<BrokerId[], string[]> settings, int? brokers = null)
    {
        (_world, Name) = (world, name);
        Network = new SimulatedNetwork(world.Queue) { Delay = world.Queue.Draw(500, 20_000) };
        ClientNetwork = new ClientNetwork(world.Queue) { Delay = world.Queue.Draw(500, 20_000) };
        Ids = [.. Enumerable.Range(firstId, brokers ?? world.OneOf(1, 3, 3, 3, 5)).Select(id => new BrokerId(id))];
        _voters = [.. Ids.Take(MaxVoters)];
        int racks = world.OneOf(0, 0, 2, 3);
        Hosts = [.. Ids.Select(id => new SiteMachine(world, this, OptionsOf(id, racks, settings(Ids))))];
        Faults = new MachineFaults(world.Queue, Network, Hosts) { IsRunning = true };
    }

    public string Name { get; }

    public BrokerId[] Ids { get; }

    public SiteMachine[] Hosts { get; }

    public SimulatedNetwork Network { get; }

    public ClientNetwork ClientNetwork { get; }

    public MachineFaults Faults { get; }

    public bool IsServing => Array.TrueForAll(Hosts, host => host.Node is { IsReady: true });

    /// <summary>The cluster that was restored or recovered here last; empty if there is none.</summary>
    public ClusterId Recovered => _groups is [.., var last] ? last.Origin.ClusterId : default;

    public SiteMachine Host(BrokerId id) => Hosts[id.Value - Ids[0].Value];

    /// <summary>Null until a host has been promoted to that cluster.</summary>
    /// <param name="cluster">Empty for the first cluster.</param>
    public MetadataGroup? GroupOf(ClusterId cluster) => cluster.IsEmpty
        ? _groups.Find(group => group.Origin.Index == 0) ?? AddGroup(ClusterImage.Empty, _voters)
        : _groups.Find(group => group.Image.ClusterId == cluster);

    public override string ToString() => $"{Name}: brokers {string.Join(',', Ids)}";

    /// <summary>The group that begins with a host's restored or recovered metadata.</summary>
    public MetadataGroup Found(BrokerId host, StoredMetadata metadata)
    {
        MetadataGroup group = GroupOf(metadata.Image.ClusterId) ?? AddGroup(metadata.Image, metadata.Voters);
        if (ImageHash.Of(group.Origin) != ImageHash.Of(metadata.Image))
            _world.Findings.Add($"Diverged: {Host(host).Name} begins with other metadata than its peers");
        return group;
    }

    private MetadataGroup AddGroup(ClusterImage origin, IReadOnlyList<BrokerId> voters)
    {
        _groups.Add(new MetadataGroup(_world.Queue, voters, Reaches)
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
            $"broker.id={id}", $"data.dir={SiteMachine.Root}",
            $"broker.rack={(racks > 0 ? $"{Name}-{id.Value % racks}" : "")}",
            $"listeners.client.bind={ClientNetwork.AddressOf(id)}", $"peer.bind={SimulatedNetwork.AddressOf(id)}",
            $"metadata.voters={string.Join(',', _voters.Select(each => $"{each}@{SimulatedNetwork.AddressOf(each)}"))}",
            "log.retention.check.interval.ms=1000",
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
