using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Disks;

/// <summary>A disk for each broker, made when the first fault asks for them, before the brokers start.</summary>
internal sealed class NodeDisks(NodeCluster cluster)
{
    private readonly Dictionary<int, LoopDisk> _disks = [];
    private readonly Dictionary<Node, DiskShim> _shims = [];

    /// <summary>Applies to disks that are created later.</summary>
    public DiskFormat Format { get; set; } = new();

    public LoopDisk Of(Node node) => _disks[node.Id];

    /// <summary>After the brokers have ended: what is on the disks is in their images, and nowhere else.</summary>
    public Task ReleaseAsync() => Task.WhenAll(_disks.Values.Select(disk => disk.UnmountAsync()));

    /// <summary>Makes every broker load the library that slows and blocks disk calls.</summary>
    public async Task<IReadOnlyDictionary<Node, DiskShim>> PrepareShimsAsync()
    {
        if (_shims.Count > 0)
            return _shims;
        string library = Path.GetFullPath(Path.Combine(cluster.Nodes[0].Home, "..", "disk-faults.so"));
        if (library.AsSpan().ContainsAny(' ', ':'))
            throw new ClusterException($"cannot preload {library}; use a --report folder without spaces and colons");
        await DiskShim.BuildAsync(library);
        foreach (Node node in cluster.Nodes)
        {
            DiskShim shim = _shims[node] = new(node.Home);
            shim.Prepare();
            node.Preload(library, shim.Variables);
        }

        return _shims;
    }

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
            _disks[node.Id] = await LoopDisk.CreateAsync(node.Home, Format);
            node.UseBootFile();
        }
    }
}
