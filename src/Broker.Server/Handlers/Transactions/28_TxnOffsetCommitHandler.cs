using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Groups.Classic;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.TxnOffsetCommitRequest, Broker.Protocol.Messages.TxnOffsetCommitResponse>;
using PartitionAnswer = Broker.Protocol.Messages.TxnOffsetCommitResponse.TxnOffsetCommitResponsePartition;

namespace Broker.Server.Handlers.Transactions;

/// <summary>
/// TxnOffsetCommit, versions 0 to 6, on the group's coordinator. The offsets are pending until the transaction ends. As
/// for records, the transaction coordinator verifies that the transaction is open. From version 5 on, the same step
/// adds the group's partition to it. Version 6 identifies topics by id (KIP-1319).
/// </summary>
internal sealed class TxnOffsetCommitHandler(OffsetService offsets, IClusterView cluster)
    : MessageHandler<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(ApiKey.TxnOffsetCommit)
{
    private const short FirstThatWaitsForLoading = 2;
    private const short FirstWithAbortable = 4;
    private const short FirstThatJoins = 5;
    private const short FirstById = 6;

    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        TxnOffsetCommitRequest request = exchange.Request;
        List<OffsetToCommit> commits = [];
        List<PartitionAnswer> results = [];
        foreach (TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic topic in request.Topics)
        {
            TxnOffsetCommitResponse.TxnOffsetCommitResponseTopic entry = exchange.Response.Topics.Add();
            (entry.Name, entry.TopicId) = (topic.Name, topic.TopicId);
            bool byId = context.Version >= FirstById || !topic.TopicId.IsEmpty;
            foreach (TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition part in topic.Partitions)
            {
                results.Add(entry.Partitions.Add());
                commits.Add(new OffsetToCommit(
                    TopicRef.Of(topic.Name, topic.TopicId, byId),
                    part.PartitionIndex,
                    part.CommittedOffset,
                    part.CommittedLeaderEpoch,
                    part.CommittedMetadata ?? ""));
            }
        }

        var member = new MemberClaim(request.MemberId, request.GroupInstanceId, request.GenerationId);
        var transaction = new TransactionClaim(
            request.TransactionalId, request.ProducerId, request.ProducerEpoch, context.Version >= FirstThatJoins);
        ErrorCode[] errors = await offsets.CommitAsync(context.Call, request.GroupId, member, commits, transaction);

        // This transaction fails at its commit, so its offsets are not needed. An error would be fatal to old clients.
        if (!transaction.Joins && ProducerIdEra.IsRetired(cluster.Image, transaction.Producer))
            errors = Array.ConvertAll(errors, error => error == ErrorCode.InvalidTxnState ? ErrorCode.None : error);
        for (int i = 0; i < errors.Length; i++)
            (results[i].PartitionIndex, results[i].ErrorCode) = (commits[i].Index, Known(errors[i], context.Version));
        return true;
    }

    private static ErrorCode Known(ErrorCode error, short version) => error switch
    {
        ErrorCode.InvalidTxnState when version >= FirstWithAbortable => ErrorCode.TransactionAbortable,
        ErrorCode.CoordinatorLoadInProgress when version < FirstThatWaitsForLoading =>
            ErrorCode.CoordinatorNotAvailable,
        ErrorCode.GroupIdNotFound or ErrorCode.StaleMemberEpoch when version < FirstById => ErrorCode.IllegalGeneration,
        _ => error,
    };
}
