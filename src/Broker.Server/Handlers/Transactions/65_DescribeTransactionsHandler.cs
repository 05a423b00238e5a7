using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Broker.Server.Transactions;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.DescribeTransactionsRequest, Broker.Protocol.Messages.DescribeTransactionsResponse>;

namespace Broker.Server.Handlers.Transactions;

/// <summary>DescribeTransactions, version 0, of ids that this broker coordinates (KIP-664).</summary>
internal sealed class DescribeTransactionsHandler(TransactionService transactions)
    : MessageHandler<DescribeTransactionsRequest, DescribeTransactionsResponse>(ApiKey.DescribeTransactions)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        foreach (string id in exchange.Request.TransactionalIds.Distinct())
        {
            DescribeTransactionsResponse.TransactionEntry entry = exchange.Response.TransactionStates.Add();
            (entry.TransactionalId, entry.TransactionState) = (id, "");
            (entry.ErrorCode, TransactionState? state) = await transactions.DescribeAsync(context.Call, id);
            if (state is not null)
                Fill(entry, state);
        }

        return true;
    }

    private static void Fill(DescribeTransactionsResponse.TransactionEntry entry, TransactionState state)
    {
        entry.TransactionState = state.Status.ToString();
        entry.TransactionTimeoutMs = state.Timeout;
        entry.TransactionStartTimeMs = state.StartTime;
        (entry.ProducerId, entry.ProducerEpoch) = (state.Producer, state.Epoch);
        DescribeTransactionsResponse.TopicData? topic = null;
        foreach (TopicPartition partition in state.Partitions)
        {
            if (topic?.Topic != partition.Topic)
            {
                topic = entry.Topics.Add();
                topic.Topic = partition.Topic;
            }

            topic.Partitions.Add(partition.Partition);
        }
    }
}
