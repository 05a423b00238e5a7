using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Coordination;
using Broker.Server.Routing.Calls;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Routing.Requests;

/// <summary>
/// Sends a Kafka request to a broker on behalf of a caller, for the steps of an admin operation that belong to a leader
/// or coordinator. Every release serves these, so they work during a rolling upgrade. The receiver checks the caller's
/// ACLs unless <see cref="CallContext.IsAuthorized"/> is set; release 1.0.0 always checks them. Thread-safe.
/// </summary>
internal sealed class BrokerRequests(LeaderCalls leaders, TunnelPool tunnels, InternalTopic groupLog)
{
    /// <summary>One attempt, within the caller's timeout.</summary>
    /// <param name="version">One that every supported release serves.</param>
    /// <exception cref="AdminException">BROKER_NOT_AVAILABLE: there was no response.</exception>
    public async Task<TResponse> ToBrokerAsync<TResponse>(
        CallContext caller, BrokerId broker, IRequestFor<TResponse> request, short version)
        where TResponse : class, IResponse, new()
    {
        if (!leaders.Cluster.Image.Brokers.TryGetValue(broker, out BrokerRegistration? registration))
            throw new AdminException(ErrorCode.BrokerNotAvailable, $"Broker {broker} is not registered.");
        try
        {
            return await tunnels.SendAsync(registration, caller, request, version);
        }
        catch (TunnelException e)
        {
            throw new AdminException(ErrorCode.BrokerNotAvailable, $"Broker {broker} is unreachable: {e.Message}");
        }
    }

    /// <summary>Retries an idempotent request until the caller's timeout, while its error is retriable.</summary>
    /// <returns>The last response, which may hold an error.</returns>
    /// <exception cref="AdminException">No leader responded, or the topic was deleted.</exception>
    public async Task<TResponse> ToLeaderAsync<TResponse>(
        CallContext caller,
        PartitionId partition,
        IRequestFor<TResponse> request,
        short version,
        Func<TResponse, ErrorCode> errorOf)
        where TResponse : class, IResponse, new()
    {
        long deadline = leaders.Deadlines.After(caller.Timeout);
        if (caller.Timeout > LeaderCalls.AttemptTimeout)
            caller = caller with { Timeout = LeaderCalls.AttemptTimeout };
        for (int attempt = 0; ; attempt++)
        {
            TopicImage topic = leaders.Cluster.Image.FindTopic(partition.Topic)
                ?? throw new AdminException(ErrorCode.UnknownTopicOrPartition, "The topic was deleted.");
            try
            {
                BrokerId leader = leaders.Cluster.LeaderOf(topic, partition.Index).Leader;
                TResponse response = await ToBrokerAsync(caller, leader, request, version);
                if (!new PartResult(-1, errorOf(response)).IsRetriable || !await leaders.PauseAsync(attempt, deadline))
                    return response;
            }
            catch (AdminException)
            {
                if (!await leaders.PauseAsync(attempt, deadline))
                {
                    throw new AdminException(
                        ErrorCode.LeaderNotAvailable, $"{topic.Name}-{partition.Index} has no reachable leader.");
                }
            }
        }
    }

    /// <summary>Like <see cref="ToLeaderAsync"/>, for the coordinator of a group.</summary>
    public async Task<TResponse> ToCoordinatorAsync<TResponse>(
        CallContext caller,
        string group,
        IRequestFor<TResponse> request,
        short version,
        Func<TResponse, ErrorCode> errorOf)
        where TResponse : class, IResponse, new()
    {
        (TopicImage? log, string? reason) = await groupLog.EnsureAsync();
        if (log is null)
            throw new AdminException(ErrorCode.CoordinatorNotAvailable, reason);
        var partition = new PartitionId(log.Id, KeyPartitions.Of(group, log.Partitions.Count));
        return await ToLeaderAsync(caller, partition, request, version, errorOf);
    }
}
