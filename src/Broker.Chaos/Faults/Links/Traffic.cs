using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

/// <summary>
/// Something is wrong with the packets themselves, so they have to be seen: a proxy has only their bytes.
/// </summary>
internal abstract class Traffic : Fault
{
    public override Needs Needs => Needs.Namespaces;

    public override Task PrepareAsync(Rig rig) => rig.Network is NamespaceNetwork
        ? Task.CompletedTask
        : throw new ClusterException($"'{Name}' needs --network namespaces");

    protected static NamespaceNetwork NetworkOf(Rig rig) => (NamespaceNetwork)rig.Network;
}
