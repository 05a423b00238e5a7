using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Disks;

/// <summary>A disk for each broker, made when the first fault asks for them, before the brokers start.</summary>
public sealed class NodeDisks(NodeCluster cluster)
{
    private readonly Dictionary<int, LoopDisk> _disks = [];

    public LoopDisk Of(Node node) => _disks[node.Id];

    /// <summary>After the brokers have ended: what is on the disks is in their images, and nowhere else.</summary>
    public Task ReleaseAsync() => Task.WhenAll(_disks.Values.Select(disk => disk.UnmountAsync()));

    public async Task PrepareAsync()
    {
        if (_disks.Count > 0)
        {
            return;
        }

        if (!Sandbox.IsThere)
        {
            throw new ClusterException($"disk faults need a mount namespace, but {Sandbox.Missing}");
        }

        // What is unmounted here has to be unmounted in the brokers' namespaces too.
        await Tool.RunAsync("mount", ["--make-rshared", "/"]);
        foreach (Node node in cluster.Nodes)
        {
            _disks[node.Id] = await LoopDisk.CreateAsync(node.Home);
            node.UseBootFile();
        }
    }
}
