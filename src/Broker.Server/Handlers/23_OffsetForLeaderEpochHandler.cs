using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.OffsetForLeaderEpochRequest, Broker.Protocol.Messages.OffsetForLeaderEpochResponse>;

namespace Broker.Server.Handlers;

/// <summary>OffsetForLeaderEpoch, versions 2 to 4: an epoch's end offset, by which clients detect truncation.</summary>
internal sealed class OffsetForLeaderEpochHandler(PartitionService partitions)
    : MessageHandler<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(ApiKey.OffsetForLeaderEpoch)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        foreach (OffsetForLeaderEpochRequest.OffsetForLeaderTopic wish in exchange.Request.Topics)
        {
            OffsetForLeaderEpochResponse.OffsetForLeaderTopicResult answers = exchange.Response.Topics.Add();
            answers.Topic = wish.Topic;
            foreach (OffsetForLeaderEpochRequest.OffsetForLeaderPartition part in wish.Partitions)
            {
                OffsetForLeaderEpochResponse.EpochEndOffset answer = answers.Partitions.Add();
                answer.Partition = part.Partition;
                (answer.ErrorCode, EpochEnd end) = await partitions.EndOfEpochAsync(
                    context.Call, new(wish.Topic, part.Partition), new(part.LeaderEpoch), new(part.CurrentLeaderEpoch));
                if (answer.ErrorCode == ErrorCode.None && part.LeaderEpoch >= 0)
                    (answer.LeaderEpoch, answer.EndOffset) = (end.Epoch.Value, end.End.Value);
            }
        }

        return true;
    }
}
