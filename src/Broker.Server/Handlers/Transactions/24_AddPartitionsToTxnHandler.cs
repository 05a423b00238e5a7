using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Transactions;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.AddPartitionsToTxnRequest, Broker.Protocol.Messages.AddPartitionsToTxnResponse>;

namespace Broker.Server.Handlers.Transactions;

/// <summary>
/// AddPartitionsToTxn, versions 0 to 5. From 4 on a request holds several transactions, and may only verify them.
/// All partitions or none: where one is not known, the others are OPERATION_NOT_ATTEMPTED.
/// </summary>
internal sealed class AddPartitionsToTxnHandler(HandlerServices services)
    : MessageHandler<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(ApiKey.AddPartitionsToTxn, services)
{
    private const short FirstBatched = 4;

    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        AddPartitionsToTxnRequest request = exchange.Request;
        if (context.Version >= FirstBatched)
        {
            foreach (AddPartitionsToTxnRequest.BatchedTransaction transaction in request.Transactions)
                await FillAsync(exchange.Response.ResultsByTransaction.Add(), transaction);
            return true;
        }

        Dictionary<TopicPartition, ErrorCode> errors = await AddAsync(
            new TransactionClaim(request.TransactionalId, request.ProducerId, request.ProducerEpoch, Joins: true),
            request.Topics.Select(topic => (topic.Name, topic.Partitions)));
        foreach (AddPartitionsToTxnRequest.AddPartitionsToTxnTopic topic in request.Topics)
        {
            AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult result = exchange.Response.Results.Add();
            result.Name = topic.Name;
            foreach (int index in topic.Partitions)
            {
                ErrorCode error = TransactionFinder.Known(errors[new(topic.Name, index)], context.Version);
                result.Results.Add(new() { PartitionIndex = index, PartitionErrorCode = error });
            }
        }

        return true;
    }

    private async ValueTask FillAsync(
        AddPartitionsToTxnResponse.BatchedResult entry, AddPartitionsToTxnRequest.BatchedTransaction request)
    {
        entry.TransactionalId = request.TransactionalId;
        Dictionary<TopicPartition, ErrorCode> errors = await AddAsync(
            new TransactionClaim(
                request.TransactionalId, request.ProducerId, request.ProducerEpoch, Joins: !request.VerifyOnly),
            request.Topics.Select(topic => (topic.Name, topic.Partitions)));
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

    private static ErrorCode Check(TopicImage? topic, int index)
    {
        if (topic is null || (uint)index >= (uint)topic.Partitions.Count)
            return ErrorCode.UnknownTopicOrPartition;
        return InternalTopics.IsInternal(topic.Name) ? ErrorCode.TopicAuthorizationFailed : ErrorCode.None;
    }

    private async ValueTask<Dictionary<TopicPartition, ErrorCode>> AddAsync(
        TransactionClaim claim, IEnumerable<(string Name, List<int> Partitions)> topics)
    {
        Dictionary<TopicPartition, ErrorCode> errors = topics
            .SelectMany(topic => topic.Partitions.Select(index => new TopicPartition(topic.Name, index)))
            .Distinct()
            .ToDictionary(each => each, each => Check(Services.Cluster.Image.FindTopic(each.Topic), each.Partition));
        TopicPartition[] valid = [.. errors.Keys.Where(each => errors[each] == ErrorCode.None)];
        TransactionCoordinator? coordinator = null;
        ErrorCode error = valid.Length < errors.Count
            ? ErrorCode.OperationNotAttempted
            : TransactionFinder.Find(Services, claim.Id, out coordinator);
        if (coordinator is not null && claim.Joins)
            error = await coordinator.AddAsync(claim.Id, claim.Producer, claim.Epoch, valid);
        foreach (TopicPartition partition in valid)
            errors[partition] = coordinator is null || claim.Joins ? error : Verify(coordinator, claim, partition);
        return errors;
    }

    private static ErrorCode Verify(
        TransactionCoordinator coordinator, TransactionClaim claim, TopicPartition partition)
    {
        var error = (ErrorCode)coordinator.Verify(claim.Id, claim.Producer, claim.Epoch, partition).Error;
        return error == ErrorCode.InvalidTxnState ? ErrorCode.TransactionAbortable : error;
    }
}
