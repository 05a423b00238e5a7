using Broker.Model;
using Broker.Protocol.Admin.Health;
using Broker.Protocol.Messages;
using Broker.Server.Health;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Routing.Inspection;

/// <summary>
/// Inspects a broker of a release before 1.1.0 with Kafka requests. It reports no links, and only the replicas of the
/// topics that the caller may describe. Thread-safe.
/// </summary>
internal sealed class TunnelInspection(BrokerRequests requests)
{
    public async Task<BrokerHealth> DescribeHealthAsync(CallContext call, BrokerId broker)
    {
        DescribeClusterResponse response =
            await requests.ToBrokerAsync(call, broker, new DescribeClusterRequest { IncludeHealth = true }, 0);
        AdminException.ThrowIfFailed(response.ErrorCode, response.ErrorMessage);
        DescribeClusterResponse.BrokerHealth health = response.Health ?? new();
        IEnumerable<HealthCondition> conditions = health.Conditions.Select(
            each => new HealthCondition(each.Kind, each.IsFailure ? Severity.Failure : Severity.Warning, each.Message));
        return new BrokerHealth([.. conditions], [], health.HiddenDegraded, health.HiddenLeaderless);
    }

    public async Task<ReplicaReport[]> DescribeReplicasAsync(CallContext call, BrokerId broker, ReplicaQuery query)
    {
        DescribeQuorumRequest request = new();
        foreach (IGrouping<string, TopicPartition> partitions in query.Partitions.GroupBy(each => each.Topic))
        {
            DescribeQuorumRequest.TopicData topic = request.Topics.Add();
            topic.TopicName = partitions.Key;
            foreach (TopicPartition partition in partitions)
                topic.Partitions.Add().PartitionIndex = partition.Partition;
        }

        DescribeQuorumResponse response = await requests.ToBrokerAsync(call, broker, request, 2);
        AdminException.ThrowIfFailed(response.ErrorCode, response.ErrorMessage);
        return
        [
            .. from topic in response.Topics
               from partition in topic.Partitions
               where partition.Raft is not null
               let report = ReplicaReports.Of(new(topic.TopicName, partition.PartitionIndex), broker, partition)
               where query.Selects(report)
               select report,
        ];
    }
}
