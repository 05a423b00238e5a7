using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Queues.Services;

namespace Broker.Server.Handlers.Groups;

/// <summary>AlterShareGroupOffsets, version 0. If a partition is listed twice, its last offset applies.</summary>
internal sealed class AlterShareGroupOffsetsHandler(ShareOffsetService offsets)
    : MessageHandler<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>(ApiKey.AlterShareGroupOffsets)
{
    protected override async ValueTask<bool> AnswerAsync(
        Exchange<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse> exchange, RequestContext context)
    {
        Dictionary<TopicPartition, long> wanted = [];
        foreach (AlterShareGroupOffsetsRequest.RequestTopic topic in exchange.Request.Topics)
        {
            foreach (AlterShareGroupOffsetsRequest.RequestPartition partition in topic.Partitions)
                wanted[new TopicPartition(topic.TopicName, partition.PartitionIndex)] = partition.StartOffset;
        }

        ShareOffsets result = await offsets.AlterAsync(context.Call, exchange.Request.GroupId, wanted);
        (exchange.Response.ErrorCode, exchange.Response.ErrorMessage) = (result.Error, result.Message);
        foreach (var parts in result.Partitions.GroupBy(part => (part.Topic, part.TopicId)))
        {
            AlterShareGroupOffsetsResponse.ResponseTopic topic = exchange.Response.Responses.Add();
            (topic.TopicName, topic.TopicId) = parts.Key;
            foreach (SharePartitionOffset part in parts)
            {
                AlterShareGroupOffsetsResponse.ResponsePartition entry = topic.Partitions.Add();
                entry.PartitionIndex = part.Partition;
                (entry.ErrorCode, entry.ErrorMessage) = (part.State.Error, part.Message);
            }
        }

        return true;
    }
}
