using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Network;
using Broker.Server.Services;

namespace Broker.Server.Handlers.Dispatch;

/// <summary>
/// Disconnects an admin client whose request failed because this broker is cut off from the metadata quorum. Clients
/// keep their broker and their controller until a connection fails (docs/design/client-failover.md). Thread-safe.
/// </summary>
internal sealed class AdminFailover(IClusterView cluster)
{
    /// <summary>The APIs that need the metadata quorum.</summary>
    public static bool Covers(ApiKey api) => api is ApiKey.CreateTopics or ApiKey.DeleteTopics
        or ApiKey.CreatePartitions or ApiKey.DescribeConfigs or ApiKey.AlterConfigs or ApiKey.IncrementalAlterConfigs
        or ApiKey.ListConfigResources or ApiKey.DescribeAcls or ApiKey.CreateAcls or ApiKey.DeleteAcls
        or ApiKey.DescribeClientQuotas or ApiKey.AlterClientQuotas or ApiKey.DescribeUserScramCredentials
        or ApiKey.AlterUserScramCredentials or ApiKey.ElectLeaders or ApiKey.AlterPartitionReassignments
        or ApiKey.ListPartitionReassignments or ApiKey.UpdateFeatures or ApiKey.UnregisterBroker;

    /// <summary>Ends the session if the client should move. Returns whether the response is sent.</summary>
    public bool Complete(IResponse response, ClientSession session)
    {
        if (cluster.BeyondSplit.Count == 0)
            return true;

        bool hasTimedOut = false, isRefused = false;
        response.ForEachError(code =>
        {
            hasTimedOut |= code == ErrorCode.RequestTimedOut;
            isRefused |= code == ErrorCode.NotController;
        });

        // Other clients refresh their metadata on NOT_CONTROLLER, and some use this connection for that.
        if (hasTimedOut || (isRefused && session.Software is { } name && UnlistedBrokers.IsLibrdkafka(name)))
            session.End();

        // The Java client fails a call on a timeout in the response, and retries it elsewhere on a disconnect.
        return !hasTimedOut || session.Software?.StartsWith("apache-kafka-java", StringComparison.Ordinal) != true;
    }
}
