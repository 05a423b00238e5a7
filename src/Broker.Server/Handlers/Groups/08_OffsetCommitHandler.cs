using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups.Classic;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.OffsetCommitRequest, Broker.Protocol.Messages.OffsetCommitResponse>;
using PartitionAnswer = Broker.Protocol.Messages.OffsetCommitResponse.OffsetCommitResponsePartition;

namespace Broker.Server.Handlers.Groups;

/// <summary>
/// OffsetCommit, versions 1 to 10, from group members and standalone consumers. The valid offsets are committed with
/// one append, and the response waits until it is applied. An unknown outcome returns COORDINATOR_NOT_AVAILABLE, which
/// clients retry; repeating a commit is harmless. The commit time of version 1 and the retention time of versions 2 to
/// 4 are ignored. Version 10 identifies topics by id.
/// </summary>
internal sealed class OffsetCommitHandler(OffsetService offsets)
    : MessageHandler<OffsetCommitRequest, OffsetCommitResponse>(ApiKey.OffsetCommit)
{
    private const short FirstById = 10;

    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        OffsetCommitRequest request = exchange.Request;
        List<OffsetToCommit> commits = [];
        List<PartitionAnswer> results = [];
        foreach (OffsetCommitRequest.OffsetCommitRequestTopic topic in request.Topics)
        {
            OffsetCommitResponse.OffsetCommitResponseTopic entry = exchange.Response.Topics.Add();
            (entry.Name, entry.TopicId) = (topic.Name, topic.TopicId);
            foreach (OffsetCommitRequest.OffsetCommitRequestPartition part in topic.Partitions)
            {
                results.Add(entry.Partitions.Add());
                commits.Add(new OffsetToCommit(
                    TopicRef.Of(topic.Name, topic.TopicId, context.Version >= FirstById),
                    part.PartitionIndex,
                    part.CommittedOffset,
                    part.CommittedLeaderEpoch,
                    part.CommittedMetadata ?? ""));
            }
        }

        var member = new MemberClaim(request.MemberId, request.GroupInstanceId, request.GenerationId);
        ErrorCode[] errors =
            await offsets.CommitAsync(context.Call, request.GroupId, member, commits, isReset: request.IsReset);
        for (int i = 0; i < errors.Length; i++)
            (results[i].PartitionIndex, results[i].ErrorCode) = (commits[i].Index, Known(errors[i], context.Version));
        return true;
    }

    private static ErrorCode Known(ErrorCode error, short version) =>
        error is ErrorCode.StaleMemberEpoch or ErrorCode.GroupIdNotFound && version < 9
            ? ErrorCode.IllegalGeneration
            : error;
}
