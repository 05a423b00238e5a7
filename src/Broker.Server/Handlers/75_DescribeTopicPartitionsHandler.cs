using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Security;
using Broker.Server.Services;
using Page = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.DescribeTopicPartitionsRequest, Broker.Protocol.Messages.DescribeTopicPartitionsResponse>;

namespace Broker.Server.Handlers;

/// <summary>
/// DescribeTopicPartitions, version 0. Returns topics in name order from the cursor on, up to a limit of partitions,
/// and a cursor for the next page. The eligible leader replicas are always empty, because Raft needs none.
/// </summary>
internal sealed class DescribeTopicPartitionsHandler(
    MetadataService metadata, IClusterView cluster, Authorizer authorizer)
    : MessageHandler<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>(
        ApiKey.DescribeTopicPartitions)
{
    private const int LargestPage = 2000;

    protected override ValueTask<bool> AnswerAsync(Page exchange, RequestContext context)
    {
        DescribeTopicPartitionsRequest request = exchange.Request;
        DescribeTopicPartitionsRequest.PageCursor? cursor = request.Cursor;
        CallContext call = context.Call;
        IEnumerable<string> names = request.Topics.Count == 0
            ? metadata.List(call).Select(topic => topic.Name)
            : request.Topics.Select(topic => topic.Name).Distinct().Order(StringComparer.Ordinal);

        if (cursor is not null
            && (cursor.PartitionIndex < 0 || (request.Topics.Count > 0 && !names.Contains(cursor.TopicName))))
        {
            foreach (DescribeTopicPartitionsRequest.TopicRequest topic in request.Topics)
                exchange.Response.Topics.Add(new() { Name = topic.Name, ErrorCode = ErrorCode.InvalidRequest });
            return ValueTask.FromResult(true);
        }

        int room = Math.Clamp(request.ResponsePartitionLimit, 1, LargestPage);
        foreach (string name in names)
        {
            int order = cursor is null ? 1 : string.CompareOrdinal(name, cursor.TopicName);
            if (order < 0)
                continue;

            int first = order == 0 ? cursor!.PartitionIndex : 0;
            if (!Fill(exchange.Response, name, call, first, ref room))
                break;
        }

        return ValueTask.FromResult(true);
    }

    /// <summary>Returns false, and sets the next cursor, if the page is full.</summary>
    private bool Fill(
        DescribeTopicPartitionsResponse response, string name, in CallContext call, int first, ref int room)
    {
        if (room == 0)
        {
            response.NextCursor = new() { TopicName = name, PartitionIndex = first };
            return false;
        }

        DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic entry = response.Topics.Add();
        entry.Name = name;
        (_, _, entry.ErrorCode, TopicImage? topic) = metadata.Describe(call, name);
        if (topic is null)
            return true;

        entry.TopicId = topic.Id;
        entry.IsInternal = InternalTopics.IsInternal(name);
        entry.TopicAuthorizedOperations = authorizer.OperationsOn(call, Resource.Topic(name));
        for (int i = first; i < topic.Partitions.Count; i++)
        {
            if (room == 0)
            {
                response.NextCursor = new() { TopicName = name, PartitionIndex = i };
                return false;
            }

            FillPartition(entry.Partitions.Add(), topic, i);
            room--;
        }

        return true;
    }

    private void FillPartition(
        DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponsePartition entry, TopicImage topic, int index)
    {
        var shown = PartitionListing.Of(cluster, topic, index);
        entry.PartitionIndex = index;
        entry.ErrorCode = shown.Error;
        entry.LeaderId = shown.Leader.Leader;
        entry.LeaderEpoch = shown.Leader.Epoch.Value;
        shown.FillReplicas(entry.ReplicaNodes, entry.IsrNodes, entry.OfflineReplicas);

        // The schema allows null, but the Java client fails on it.
        (entry.EligibleLeaderReplicas, entry.LastKnownElr) = ([], []);
    }
}
