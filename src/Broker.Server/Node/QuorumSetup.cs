using Broker.MetadataQuorum;
using Broker.Server.Configuration;
using Broker.Storage;

namespace Broker.Server.Node;

/// <summary>
/// Builds this broker's options for the metadata quorum. The quorum stores its votes with its own log, so a broker that
/// lost only the partitions' vote journal is still the same voter.
/// </summary>
internal static class QuorumSetup
{
    public static QuorumOptions For(BrokerOptions options, DataDirectory directory, DiskReserve reserve) => new(
        directory.MetadataPath,
        options.Id,
        directory.First,
        [.. options.MetadataVoters.Select(voter => voter.Id).Order()])
    {
        ShortestElectionTimeout = options.Raft.MetadataElectionMin,
        LongestElectionTimeout = options.Raft.MetadataElectionMax,
        Reserve = reserve,
        Cluster = directory.Cluster,
        Registered = directory.Incarnation,
        FoundingLevel = options.FoundingLevel,
    };
}
