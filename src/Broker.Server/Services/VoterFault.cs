using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Server.Services;

/// <summary>The error codes for changes of the metadata voters.</summary>
internal static class VoterFault
{
    /// <summary>Returns null if the request's cluster id and directory id match, or are not given.</summary>
    public static (ErrorCode Code, string? Message)? Of(
        ClusterImage image, string? cluster, BrokerId broker, Guid directory)
    {
        if (cluster is not null && cluster != image.ClusterId.ToString())
            return (ErrorCode.InconsistentClusterId, $"Cluster id mismatch: this is cluster {image.ClusterId}.");

        return directory == default
            || (image.Brokers.TryGetValue(broker, out BrokerRegistration? known)
                && known.Incarnation.Value == directory)
                ? null
                : (ErrorCode.InvalidVoterKey, $"The directory id of broker {broker} is different or unknown.");
    }

    public static (ErrorCode Code, string? Message) Of(VoterOutcome outcome) => outcome.Status switch
    {
        VoterStatus.Done => (ErrorCode.None, null),
        VoterStatus.AlreadyVotes => (ErrorCode.DuplicateVoter, outcome.Message),
        VoterStatus.NoVoter => (ErrorCode.VoterNotFound, outcome.Message),
        VoterStatus.Refused => (ErrorCode.InvalidRequest, outcome.Message),
        _ => (ErrorCode.RequestTimedOut, outcome.Message),
    };
}
