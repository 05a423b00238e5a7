using Broker.Metadata;
using Broker.Model;
using Broker.Storage;

namespace Broker.Server.Recovery;

/// <summary>
/// Stops a broker, permanently, once a peer shows that the cluster was recovered without its data directory. The new
/// cluster refuses it anyway, but several old disks could otherwise form a quorum and serve clients.
/// </summary>
internal sealed class ClusterFence(IFileSystem fileSystem, DataDirectory directory, Action<Exception> fail)
{
    private readonly RecoveryFiles _files = new(fileSystem, directory.Root);
    private readonly Lock _gate = new();
    private bool _isRaised;

    /// <summary>The cluster that fenced this directory; null if none did, empty if its id is unreadable.</summary>
    public ClusterId? FencedBy => !_files.Exists(RecoveryFiles.Fenced) ? null
        : _files.TryRead(RecoveryFiles.Fenced) is { } id ? new ClusterId(new Guid(id))
        : ClusterId.Empty;

    /// <summary>A replacement disk that was started before the recovery holds nothing but the old cluster id.</summary>
    private bool HoldsNoData =>
        directory.Partitions().Count == 0 && DirectoryContents.IsDeleted(fileSystem, directory.MetadataPath);

    /// <summary>Call before the broker talks to peers.</summary>
    /// <exception cref="RefusedByClusterException">The directory is fenced.</exception>
    public void Check()
    {
        if (FencedBy is not { } successor)
            return;
        if (!HoldsNoData)
            throw Refusal(successor);

        directory.ReplaceCluster(successor);
        _files.DeleteAll();
    }

    /// <summary>Thread-safe. Called with the cluster ids of every peer handshake.</summary>
    public void Observe(ClusterId own, ClusterId peer)
    {
        if (!ClusterLineage.Supersedes(peer, own))
            return;

        lock (_gate)
        {
            if (_isRaised)
                return;
            _isRaised = true;
            try
            {
                _files.Write(RecoveryFiles.Fenced, peer.Value.ToByteArray());
                fail(Refusal(peer, HoldsNoData ? new RestartRequired() : null));
            }
            catch (StorageException failure)
            {
                fail(Refusal(peer, failure));
            }
        }
    }

    public RefusedByClusterException Refusal(ClusterId successor, Exception? cause = null) => new(
        $"Data directory {directory.Root} is fenced: cluster {directory.Cluster} was recovered without it and is now "
        + $"cluster {successor}. Move the directory away and start this broker with an empty data.dir. If this broker "
        + "is a survivor that the recovery waits for, repeat 'broker recover' on this host instead.",
        cause);

    /// <summary>Marks a refusal that the next start resolves by joining the recovered cluster.</summary>
    internal sealed class RestartRequired : Exception;
}
