using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Queues;
using Broker.Server.Queues.Services;
using Broker.Server.Services.Listings;

namespace Broker.Server.Handlers.Groups;

/// <summary>DescribeShareGroupOffsets, versions 0 and 1. Version 1 adds the lag (KIP-1226).</summary>
internal sealed class DescribeShareGroupOffsetsHandler(ShareOffsetService offsets)
    : MessageHandler<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>(
        ApiKey.DescribeShareGroupOffsets)
{
    protected override async ValueTask<bool> AnswerAsync(
        Exchange<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse> exchange, RequestContext context)
    {
        foreach (var wanted in exchange.Request.Groups.DistinctBy(group => group.GroupId))
        {
            IEnumerable<TopicPartition>? partitions = wanted.Topics?.SelectMany(
                topic => topic.Partitions, (topic, index) => new TopicPartition(topic.TopicName, index));
            ShareOffsets result = await offsets.DescribeAsync(context.Call, wanted.GroupId, partitions);
            await exchange.Listing!.AddAsync((long)result.Partitions.Count * ListingSizes.PartitionBytes);
            DescribeShareGroupOffsetsResponse.ResponseGroup group = exchange.Response.Groups.Add();
            (group.GroupId, group.ErrorCode, group.ErrorMessage) = (wanted.GroupId, result.Error, result.Message);
            foreach (var parts in result.Partitions.GroupBy(part => (part.Topic, part.TopicId)))
            {
                DescribeShareGroupOffsetsResponse.ResponseTopic topic = group.Topics.Add();
                (topic.TopicName, topic.TopicId) = parts.Key;
                foreach (SharePartitionOffset part in parts)
                    Fill(topic.Partitions.Add(), part);
            }
        }

        return true;
    }

    private static void Fill(DescribeShareGroupOffsetsResponse.ResponsePartition entry, SharePartitionOffset part)
    {
        ShareStateResult state = part.State;
        (entry.PartitionIndex, entry.ErrorMessage) = (part.Partition, part.Message);
        (entry.ErrorCode, entry.StartOffset, entry.LeaderEpoch, entry.Lag) = state;
        if (state.StartOffset < 0)
            return;

        // Kafka has no start offset for a partition that never had a record. The lag of 0 tells it from missing state.
        if (state is { StartOffset: 0, Backlog: 0, IsReset: false })
            entry.StartOffset = -1;
        (entry.InFlight, entry.Delayed, entry.OldestAgeMs) = (state.InFlight, state.Delayed, state.OldestAgeMs);
        (entry.PendingDeadLetters, entry.DeadLetterError) = (state.PendingDeadLetters, state.DeadLetterError);
        entry.Finished = state.Finished ?? -1;
    }
}
