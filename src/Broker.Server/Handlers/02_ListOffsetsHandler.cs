using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.ListOffsetsRequest, Broker.Protocol.Messages.ListOffsetsResponse>;

namespace Broker.Server.Handlers;

/// <summary>
/// ListOffsets, versions 0 to 11. Only the leader answers, and a fresh one only once it knows its high watermark:
/// OFFSET_NOT_AVAILABLE until then, LEADER_NOT_AVAILABLE before version 5 (KIP-207). There is no tier: its end is -1.
/// Version 0 returns a list, here of one offset.
/// </summary>
internal sealed class ListOffsetsHandler(HandlerServices services)
    : MessageHandler<ListOffsetsRequest, ListOffsetsResponse>(ApiKey.ListOffsets, services)
{
    private const long Latest = -1;
    private const long MaxTimestamp = -3;
    private const long EarliestLocal = -4;
    private const long LatestTiered = -5;
    private const long EarliestPendingUpload = -6;

    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        foreach (ListOffsetsRequest.ListOffsetsTopic wish in exchange.Request.Topics)
        {
            TopicImage? topic = Services.Cluster.Image.FindTopic(wish.Name);
            ListOffsetsResponse.ListOffsetsTopicResponse answers = exchange.Response.Topics.Add();
            answers.Name = wish.Name;
            foreach (ListOffsetsRequest.ListOffsetsPartition part in wish.Partitions)
            {
                ListOffsetsResponse.ListOffsetsPartitionResponse answer = answers.Partitions.Add();
                answer.PartitionIndex = part.PartitionIndex;
                bool readCommitted = exchange.Request.IsolationLevel == 1;
                await LookUpAsync(topic, part, readCommitted, context.Version, answer);
            }
        }

        return true;
    }

    private async ValueTask LookUpAsync(
        TopicImage? topic,
        ListOffsetsRequest.ListOffsetsPartition part,
        bool readCommitted,
        short version,
        ListOffsetsResponse.ListOffsetsPartitionResponse answer)
    {
        answer.ErrorCode = PartitionFinder.Find(Services, topic, part.PartitionIndex, out IPartition? partition);
        if (partition is null)
            return;

        if (version < FirstVersionWith(part.Timestamp))
        {
            answer.ErrorCode = ErrorCode.UnsupportedVersion;
            return;
        }

        var epoch = new Term(part.CurrentLeaderEpoch);
        OffsetOutcome outcome = await partition.LookUpAsync(
            part.Timestamp == EarliestPendingUpload ? LatestTiered : part.Timestamp, epoch, readCommitted);

        // Version 0 has no "not found": a time after the last record gives the end of the log.
        if (version == 0 && outcome is { Fault: PartitionFault.None, Offset.Value: < 0 })
            outcome = await partition.LookUpAsync(Latest, epoch, readCommitted);
        answer.ErrorCode = outcome.Fault switch
        {
            PartitionFault.LeaderNotReady when version < 5 => ErrorCode.LeaderNotAvailable,
            PartitionFault.LeaderNotReady => ErrorCode.OffsetNotAvailable,
            _ => FaultCode.OfRead(outcome.Fault),
        };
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
