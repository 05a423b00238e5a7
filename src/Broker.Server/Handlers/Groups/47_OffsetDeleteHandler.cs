using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.OffsetDeleteRequest, Broker.Protocol.Messages.OffsetDeleteResponse>;
using PartitionAnswer = Broker.Protocol.Messages.OffsetDeleteResponse.OffsetDeleteResponsePartition;

namespace Broker.Server.Handlers.Groups;

/// <summary>OffsetDelete, version 0: offsets of topics that no member of the group is subscribed to.</summary>
internal sealed class OffsetDeleteHandler(OffsetService offsets)
    : MessageHandler<OffsetDeleteRequest, OffsetDeleteResponse>(ApiKey.OffsetDelete)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        (OffsetDeleteRequest request, OffsetDeleteResponse response) = (exchange.Request, exchange.Response);
        TopicPartition[] partitions = [.. request.Topics.SelectMany(
            topic => topic.Partitions.Select(part => new TopicPartition(topic.Name, part.PartitionIndex)))];
        (response.ErrorCode, ErrorCode[] errors) = await offsets.DeleteAsync(context.Call, request.GroupId, partitions);
        for (int i = 0; i < errors.Length; i++)
        {
            if (i == 0 || partitions[i].Topic != partitions[i - 1].Topic)
                response.Topics.Add().Name = partitions[i].Topic;
            PartitionAnswer result = response.Topics[^1].Partitions.Add();
            (result.PartitionIndex, result.ErrorCode) = (partitions[i].Partition, errors[i]);
        }

        return true;
    }
}
