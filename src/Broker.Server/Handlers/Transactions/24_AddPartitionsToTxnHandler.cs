using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Security;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.AddPartitionsToTxnRequest, Broker.Protocol.Messages.AddPartitionsToTxnResponse>;

namespace Broker.Server.Handlers.Transactions;

/// <summary>
/// AddPartitionsToTxn, versions 0 to 5. From 4 on, a request holds several transactions, and may only verify them. It
/// adds all partitions or none: if one is unknown or denied, the others get OPERATION_NOT_ATTEMPTED.
/// </summary>
internal sealed class AddPartitionsToTxnHandler(TransactionService transactions)
    : MessageHandler<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(ApiKey.AddPartitionsToTxn)
{
    private const short FirstBatched = 4;

    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        AddPartitionsToTxnRequest request = exchange.Request;
        CallContext call = context.Call;
        if (context.Version >= FirstBatched)
        {
            foreach (AddPartitionsToTxnRequest.BatchedTransaction transaction in request.Transactions)
                await FillAsync(exchange.Response.ResultsByTransaction.Add(), transaction, call);
            return true;
        }

        Dictionary<TopicPartition, ErrorCode> errors = await transactions.AddPartitionsAsync(
            call,
            new TransactionClaim(request.TransactionalId, request.ProducerId, request.ProducerEpoch, Joins: true),
            request.Topics.SelectMany(topic => topic.Partitions.Select(i => new TopicPartition(topic.Name, i))));
        foreach (AddPartitionsToTxnRequest.AddPartitionsToTxnTopic topic in request.Topics)
        {
            AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult result = exchange.Response.Results.Add();
            result.Name = topic.Name;
            foreach (int index in topic.Partitions)
            {
                ErrorCode error = FencingCode.Known(errors[new(topic.Name, index)], context.Version);
                result.Results.Add(new() { PartitionIndex = index, PartitionErrorCode = error });
            }
        }

        return true;
    }

    private async ValueTask FillAsync(
        AddPartitionsToTxnResponse.BatchedResult entry,
        AddPartitionsToTxnRequest.BatchedTransaction request,
        CallContext call)
    {
        entry.TransactionalId = request.TransactionalId;
        Dictionary<TopicPartition, ErrorCode> errors = await transactions.AddPartitionsAsync(
            call,
            new TransactionClaim(
                request.TransactionalId, request.ProducerId, request.ProducerEpoch, Joins: !request.VerifyOnly),
            request.Topics.SelectMany(topic => topic.Partitions.Select(i => new TopicPartition(topic.Name, i))));
        foreach (AddPartitionsToTxnRequest.BatchedTopic topic in request.Topics)
        {
            AddPartitionsToTxnResponse.BatchedTopicResult result = entry.TopicResults.Add();
            result.Name = topic.Name;
            foreach (int index in topic.Partitions)
            {
                ErrorCode error = errors[new(topic.Name, index)];
                result.Results.Add(new() { PartitionIndex = index, PartitionErrorCode = error });
            }
        }
    }
}
