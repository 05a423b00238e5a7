using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.MetadataQuorum;

/// <summary>Log messages of the metadata quorum.</summary>
internal static partial class QuorumLogMessages
{
    [LoggerMessage(1, LogLevel.Information, "Elected metadata leader in term {Term}")]
    public static partial void Leads(this ILogger log, long term);

    [LoggerMessage(2, LogLevel.Information, "Lost the metadata leadership of term {Term}")]
    public static partial void LeadsNoMore(this ILogger log, long term);

    [LoggerMessage(3, LogLevel.Information, "Bootstrapped cluster {Cluster}")]
    public static partial void ClusterFounded(this ILogger log, ClusterId cluster);

    [LoggerMessage(4, LogLevel.Debug, "Rejected a metadata proposal that conflicts with a concurrent change: {Reason}")]
    public static partial void ProposalConflicts(this ILogger log, string reason);

    [LoggerMessage(5, LogLevel.Critical, "Fatal error in the metadata log; stopping the broker")]
    public static partial void Failed(this ILogger log, Exception reason);

    [LoggerMessage(6, LogLevel.Information,
        "Joined the metadata quorum as a voter at index {Index}; the voters are {Voters}")]
    public static partial void Votes(this ILogger log, string voters, long index);

    [LoggerMessage(7, LogLevel.Information, "Following the metadata quorum as an observer")]
    public static partial void Follows(this ILogger log);

    [LoggerMessage(8, LogLevel.Warning,
        "The configured metadata voters are {Configured}; using {InForce} from the metadata log instead")]
    public static partial void VotersDiffer(this ILogger log, string configured, string inForce);

    [LoggerMessage(9, LogLevel.Error,
        "This broker was a metadata voter, but {Reason}. It cannot vote until it has rejoined the quorum")]
    public static partial void VoteLost(this ILogger log, string reason);

    [LoggerMessage(10, LogLevel.Warning,
        "Broker {Peer} reports that the cluster was bootstrapped without this data directory; joining as an observer")]
    public static partial void FoundedWithout(this ILogger log, BrokerId peer);

    [LoggerMessage(11, LogLevel.Information,
        "Waiting for all metadata voters to bootstrap the cluster; no response from {Missing}")]
    public static partial void WaitsForFounders(this ILogger log, string missing);

    [LoggerMessage(13, LogLevel.Information, "Metadata voters changed from {Before} to {Now}")]
    public static partial void VotersChanged(this ILogger log, string before, string now);

    [LoggerMessage(14, LogLevel.Information, "Preparing to join the metadata voters {Voters}")]
    public static partial void Prepared(this ILogger log, string voters);

    [LoggerMessage(15, LogLevel.Warning,
        "Removed from the metadata voters (now {Voters}); deleting the local metadata log and becoming an observer")]
    public static partial void Left(this ILogger log, string voters);

    [LoggerMessage(40, LogLevel.Warning,
        "Suspending this metadata voter because {State}; following the other voters as an observer")]
    public static partial void Suspended(this ILogger log, string state);

    [LoggerMessage(41, LogLevel.Information, "Resuming as a metadata voter")]
    public static partial void Resumed(this ILogger log);

    [LoggerMessage(16, LogLevel.Warning, "No metadata leader: {Cause}{Links}")]
    public static partial void NoLeader(this ILogger log, string cause, string links);

    [LoggerMessage(17, LogLevel.Warning,
        "Resigning as metadata leader because a majority of the voters cannot connect to this broker's peer port")]
    public static partial void ResignsUnreachable(this ILogger log);

    [LoggerMessage(18, LogLevel.Warning,
        "The metadata voters have changed to {Voters} since the cluster was bootstrapped; joining as an observer")]
    public static partial void BootstrappedEarlier(this ILogger log, string voters);

    [LoggerMessage(12, LogLevel.Warning, "Broker {Peer} sent a malformed metadata message")]
    public static partial void Unreadable(this ILogger log, BrokerId peer, Exception reason);
}
