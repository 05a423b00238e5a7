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

    /// <summary>Null unless the run has a standby site.</summary>
    public SitePair? Sites { get; init; }

    /// <summary>The time within which every operation must resume; null if that is not checked.</summary>
    public TimeSpan? RecoveryLimit { get; init; }

    /// <summary>The brokers' <c>min.insync.replicas</c>.</summary>
    public int MinInSync { get; init; } = 1;

    public LinkCuts Cuts { get; } = new(Network);

    public NodeDisks Disks { get; } = new(Cluster);
}
