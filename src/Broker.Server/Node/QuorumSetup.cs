using Broker.MetadataQuorum;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Controller.Copies;
using Broker.Storage;

namespace Broker.Server.Node;

/// <summary>
/// Builds this broker's options for the metadata quorum. The quorum stores its votes with its own log, so a broker that
/// lost only the partitions' vote journal is still the same voter.
/// </summary>
internal static class QuorumSetup
{
    /// <summary>
    /// The brokers to ask for the quorum. If all configured voters have lost their disks, only other brokers have the
    /// cluster. A voter without metadata must find those, or it would bootstrap a second cluster.
    /// </summary>
    public static async Task<BrokerId[]> FindVotersAsync(
        BrokerOptions options, DataDirectory directory, ClusterId awaited, NodePeers peers,
        BrokerEnvironment environment, CancellationToken stop)
    {
        BrokerId[] voters = [.. options.MetadataVoters.Select(voter => voter.Id)];
        bool isOnlyVoter = voters.SequenceEqual([options.Id]);
        if (!environment.AwaitsExistingCluster || !voters.Contains(options.Id)
            || !DirectoryContents.IsDeleted(environment.Files, directory.MetadataPath)
            || (!isOnlyVoter && environment.Files.FileExists(Path.Combine(directory.Root, ImageCopyFile.Name))))
        {
            return voters;
        }

        // Running brokers redial at least once in this time, if this host refused their last attempt.
        TimeSpan timeout = isOnlyVoter && !awaited.IsEmpty ? TimeSpan.MaxValue : 1.5 * environment.Mesh.LongestRetry;
        return [.. voters, .. await peers.FindClusterMembersAsync(except: voters, timeout, stop)];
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
