using Broker.Client;
using Broker.Client.Replicas;
using Broker.Client.Voters;
using Broker.Model;

namespace Broker.Chaos.Clusters;

/// <summary>Whether a cluster lacks nothing, as it tells itself.</summary>
internal static class Wholeness
{
    private const long Lost = -1;

    /// <summary>What is missing; null for nothing.</summary>
    public static async Task<string?> FindFaultAsync(ClientOptions connection, int brokers, CancellationToken token)
    {
        try
        {
            await using BrokerClient client = await BrokerClient.ConnectAsync(connection, token);
            ClusterDescription cluster = await client.Admin.DescribeClusterAsync(token);
            QuorumDescription quorum = await client.Quorum.DescribeAsync(token);
            IReadOnlyList<TopicDescription> topics = await client.Admin.ListTopicsAsync(token);
            return cluster.Brokers.Count < brokers
                ? $"{brokers - cluster.Brokers.Count} brokers"
                : quorum.Voters.Any(voter => voter.LogEnd == Lost)
                    ? "a metadata voter"
                    : await FindReplicaAsync(client, cluster, topics, token);
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException)
        {
            return failure.Message;
        }
    }

    private static async Task<string?> FindReplicaAsync(
        BrokerClient client,
        ClusterDescription cluster,
        IReadOnlyList<TopicDescription> topics,
        CancellationToken token)
    {
        Dictionary<TopicPartition, PartitionDescription> partitions = topics
            .SelectMany(topic => topic.Partitions.Select(
                partition => (Name: new TopicPartition(topic.Name, partition.Index), partition)))
            .ToDictionary(each => each.Name, each => each.partition);
        ReplicaSurvey survey = await client.Replicas.SurveyAsync(cluster.Brokers, partitions.Keys, token);
        foreach ((TopicPartition name, PartitionDescription partition) in partitions)
        {
            if (partition.Leader == BrokerId.None || partition.InSync.Count < partition.Replicas.Count)
            {
                return $"{(partition.Leader == BrokerId.None ? "the leader" : "a replica in sync")} of {name}";
            }

            if (survey.Of(name).Count(replica => !replica.IsQuarantined) < partition.Replicas.Count)
            {
                return $"a voting replica of {name}";
            }
        }

        return null;
    }
}
