using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Simulation.Clients.Queues;

/// <summary>Finds the brokers of the queue scenario. Null means that the caller should retry.</summary>
internal static class QueueRouting
{
    public static async Task<TopicId?> FindTopicAsync(this KafkaClient client, string topic)
    {
        try
        {
            return (await client.DescribeAsync(topic, client.AnyBroker()))?.TopicId;
        }
        catch (LinkLostException)
        {
            return null;
        }
    }

    public static async Task<BrokerId?> FindLeaderAsync(this KafkaClient client, PartitionId partition)
    {
        if (client.LeaderOf(partition).Leader == BrokerId.None)
            await client.FindTopicAsync(QueueWorkload.Topic);
        return client.LeaderOf(partition).Leader is var leader && leader != BrokerId.None ? leader : null;
    }

    public static async Task<T?> SendToCoordinatorAsync<T>(this KafkaClient client, IRequestFor<T> request)
        where T : class, IResponse, new()
    {
        var find = new FindCoordinatorRequest { Key = QueueWorkload.Group };
        return await client.TryAskAsync(client.AnyBroker(), find, 3) is { ErrorCode: ErrorCode.None } found
            ? await client.TryAskAsync(found.NodeId, request, 1)
            : null;
    }
}
