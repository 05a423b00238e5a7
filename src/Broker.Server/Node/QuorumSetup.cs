using Broker.MetadataQuorum;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Storage;

namespace Broker.Server.Node;

/// <summary>
/// Builds this broker's options for the metadata quorum. The quorum stores its votes with its own log, so a broker that
/// lost only the partitions' vote journal is still the same voter.
/// </summary>
internal static class QuorumSetup
{
    /// <summary>
    /// The brokers to ask for the quorum. The file of a cluster's first broker may list no other voter. After the loss
    /// of its disk, that broker must find the brokers that were added, or it would bootstrap a second cluster.
    /// </summary>
    public static async Task<BrokerId[]> FindVotersAsync(
        BrokerOptions options, DataDirectory directory, ClusterId awaited, NodePeers peers,
        BrokerEnvironment environment, CancellationToken stop)
    {
        BrokerId[] voters = [.. options.MetadataVoters.Select(voter => voter.Id)];
        if (!environment.AwaitsExistingCluster || !voters.SequenceEqual([options.Id])
            || !DirectoryContents.IsDeleted(environment.Files, directory.MetadataPath))
        {
            return voters;
        }

        // Running brokers redial at least once in this time, if this host refused their last attempt.
        TimeSpan timeout = awaited.IsEmpty ? 1.5 * environment.Mesh.LongestRetry : TimeSpan.MaxValue;
        return [.. voters.Union(await peers.FindClusterMembersAsync(timeout, stop))];
    }

    public static QuorumOptions For(
        BrokerOptions options, BrokerId[] voters, DataDirectory directory, DiskReserve reserve) =>
        new(directory.MetadataPath, options.Id, directory.First, [.. voters.Order()])
        {
            ShortestElectionTimeout = options.Raft.MetadataElectionMin,
            LongestElectionTimeout = options.Raft.MetadataElectionMax,
            Reserve = reserve,
            Registered = directory.Incarnation,
            FoundingLevel = options.FoundingLevel,
        };
}
