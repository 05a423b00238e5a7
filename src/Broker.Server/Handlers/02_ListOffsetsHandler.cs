using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Replication;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.ListOffsetsRequest, Broker.Protocol.Messages.ListOffsetsResponse>;

namespace Broker.Server.Handlers;

/// <summary>
/// ListOffsets, versions 0 to 11, on the leader only. A new leader returns OFFSET_NOT_AVAILABLE until it knows its high
/// watermark, or LEADER_NOT_AVAILABLE before version 5 (KIP-207). Version 0 returns a list, which has at most one
/// offset here.
/// </summary>
internal sealed class ListOffsetsHandler(PartitionService partitions, TimeProvider time)
    : MessageHandler<ListOffsetsRequest, ListOffsetsResponse>(ApiKey.ListOffsets)
{
    private const long Latest = -1;
    private const long MaxTimestamp = -3;
    private const long EarliestLocal = -4;
    private const long LatestTiered = -5;
    private const long EarliestPendingUpload = -6;

    /// <summary>A lookup in remote storage takes several round trips, so those of a request overlap.</summary>
    private const int LookUpsPerGroup = 32;

    /// <summary>The next group starts after this time, or the timeouts of a hung store would add up.</summary>
    private static readonly TimeSpan GroupWait = TimeSpan.FromMilliseconds(250);

    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        List<Task> running = [];
        foreach (ListOffsetsRequest.ListOffsetsTopic wish in exchange.Request.Topics)
        {
            ListOffsetsResponse.ListOffsetsTopicResponse answers = exchange.Response.Topics.Add();
            answers.Name = wish.Name;
            foreach (ListOffsetsRequest.ListOffsetsPartition part in wish.Partitions)
            {
                ListOffsetsResponse.ListOffsetsPartitionResponse answer = answers.Partitions.Add();
                answer.PartitionIndex = part.PartitionIndex;
                bool readCommitted = exchange.Request.IsolationLevel == 1;
                running.Add(LookUpAsync(wish.Name, part, readCommitted, context, answer));
                if (running.Count % LookUpsPerGroup == 0)
                {
                    Task group = Waiting.AllAsync(running.GetRange(running.Count - LookUpsPerGroup, LookUpsPerGroup));
                    await group.WithinAsync(GroupWait, time, CancellationToken.None);
                }
            }
        }

        await Waiting.AllAsync(running);
        return true;
    }

    private async Task LookUpAsync(
        string topic,
        ListOffsetsRequest.ListOffsetsPartition part,
        bool readCommitted,
        RequestContext context,
        ListOffsetsResponse.ListOffsetsPartitionResponse answer)
    {
        short version = context.Version;
        if (version < FirstVersionWith(part.Timestamp))
        {
            answer.ErrorCode = ErrorCode.UnsupportedVersion;
            return;
        }

        var epoch = new Term(part.CurrentLeaderEpoch);
        var partition = new TopicPartition(topic, part.PartitionIndex);
        (ErrorCode error, OffsetOutcome outcome) =
            await partitions.ListOffsetAsync(context.Call, partition, part.Timestamp, epoch, readCommitted);

        // Version 0 has no "not found": a time after the last record gives the end of the log.
        if (version == 0 && error == ErrorCode.None && outcome.Offset.Value < 0)
            (error, outcome) = await partitions.ListOffsetAsync(context.Call, partition, Latest, epoch, readCommitted);
        answer.ErrorCode = error == ErrorCode.OffsetNotAvailable && version < 5 ? ErrorCode.LeaderNotAvailable : error;
        if (answer.ErrorCode == ErrorCode.None)
        {
            answer.Timestamp = outcome.Timestamp;
            answer.Offset = outcome.Offset.Value;
            answer.LeaderEpoch = outcome.Epoch.Value;
            if (version == 0 && part.MaxNumOffsets > 0)
                answer.OldStyleOffsets.Add(outcome.Offset.Value);
        }
    }

    private static short FirstVersionWith(long timestamp) => timestamp switch
    {
        MaxTimestamp => 7,
        EarliestLocal => 8,
        LatestTiered => 9,
        EarliestPendingUpload => 11,
        < EarliestPendingUpload => short.MaxValue,
        _ => 0,
    };
}
