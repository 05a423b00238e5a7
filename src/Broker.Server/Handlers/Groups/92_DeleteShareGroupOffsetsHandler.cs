using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Queues.Services;

namespace Broker.Server.Handlers.Groups;

/// <summary>DeleteShareGroupOffsets, version 0. A topic gets the first error of its partitions.</summary>
internal sealed class DeleteShareGroupOffsetsHandler(ShareOffsetService offsets)
    : MessageHandler<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>(ApiKey.DeleteShareGroupOffsets)
{
    protected override async ValueTask<bool> AnswerAsync(
        Exchange<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse> exchange, RequestContext context)
    {
        ShareOffsets result = await offsets.DeleteAsync(
            context.Call, exchange.Request.GroupId, exchange.Request.Topics.Select(topic => topic.TopicName));
        (exchange.Response.ErrorCode, exchange.Response.ErrorMessage) = (result.Error, result.Message);
        foreach (IGrouping<string, SharePartitionOffset> parts in result.Partitions.GroupBy(part => part.Topic))
        {
            SharePartitionOffset part = parts.FirstOrDefault(each => !each.IsOk) ?? parts.First();
            DeleteShareGroupOffsetsResponse.ResponseTopic topic = exchange.Response.Responses.Add();
            (topic.TopicName, topic.TopicId) = (part.Topic, part.TopicId);
            (topic.ErrorCode, topic.ErrorMessage) = (part.State.Error, part.Message);
        }

        return true;
    }
}
