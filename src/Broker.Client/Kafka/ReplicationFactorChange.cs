using Broker.Client.Moving;
using Broker.Model;
using Broker.Model.Balancing;
using Broker.Protocol;
using Broker.Protocol.Admin.Replicas;

namespace Broker.Client.Kafka;

/// <summary>Plans and starts the change of a replication factor, which Apache Kafka leaves to the client.</summary>
internal static class ReplicationFactorChange
{
    public static async Task<ReplicationChange> RunAsync(
        BrokerClient client, SetReplicationRequest request, string failed, CancellationToken token)
    {
        (string name, int factor, bool validateOnly) = request;
        ClusterLayout cluster = await ClusterLayout.ReadAsync(client, token).ConfigureAwait(false);
        TopicDescription topic = await client.Admin.DescribeTopicAsync(name, token).ConfigureAwait(false);
        if (cluster.Moves.FirstOrDefault(move => move.Topic == name
            && move.Replicas.Count - move.Removing.Count != factor) is { } other)
        {
            throw new RequestException(
                ErrorCode.ReassignmentInProgress, failed,
                $"{name}/{other.Partition} is being reassigned, so nothing was changed: wait for it "
                + "(`broker cluster reassignments --watch`), or cancel it");
        }

        ReplicaLayout layout = PlannerInput.Of(cluster);
        var partitions = topic.Partitions.ToDictionary(each => each.Index);
        if (ReplicationFactorPlan.Run(layout, name, factor, FaultOf) is { } obstacle)
            throw new RequestException(ErrorCode.InvalidReplicationFactor, failed, obstacle);

        List<ReplicaChange> changes = [];
        foreach (PlannedMove move in layout.Moves().OrderBy(each => each.Partition.Partition))
        {
            ReplicaMove target = new(name, move.Partition.Partition, move.To) { AllowsFactorChange = true };
            if (!validateOnly)
                await client.Balancer.MoveAsync(target, token).ConfigureAwait(false);
            changes.Add(new(target.Partition, IdsOf(move.From), IdsOf(move.To), move.Bytes, move.Bytes));
        }

        return new(changes);

        int FaultOf(int index, BrokerId replica) => partitions[index].Offline.Contains(replica) ? 3
            : !partitions[index].InSync.Contains(replica) ? 2
            : cluster.Draining.Contains(replica) ? 1
            : 0;
    }

    private static int[] IdsOf(IEnumerable<BrokerId> brokers) => [.. brokers.Select(each => each.Value)];
}
