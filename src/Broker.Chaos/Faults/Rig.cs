using Broker.Chaos.Clients.Killing;
using Broker.Chaos.Clusters;
using Broker.Chaos.Disks;
using Broker.Chaos.Network;
using Broker.Chaos.Programs;

namespace Broker.Chaos.Faults;

/// <summary>What faults have to work on.</summary>
internal sealed record Rig(NodeCluster Cluster, INetwork Network, MortalLibrary Clients)
{
    public UserProgram? Program { get; init; }

    /// <summary>Null if clients connect directly.</summary>
    public ClientProxy? Proxy { get; init; }

    /// <summary>Null unless the run is tiered.</summary>
    public TieredStore? Store { get; init; }

    public LinkCuts Cuts { get; } = new(Network);

    public NodeDisks Disks { get; } = new(Cluster);
}
