using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions.Producers;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.DescribeProducersRequest, Broker.Protocol.Messages.DescribeProducersResponse>;
using PartitionAnswer = Broker.Protocol.Messages.DescribeProducersResponse.PartitionResponse;

namespace Broker.Server.Handlers.Transactions;

/// <summary>
/// DescribeProducers, version 0, on any replica (KIP-664). Returns the producer state of the committed log, in which
/// hanging transactions can be found.
/// </summary>
internal sealed class DescribeProducersHandler(PartitionService partitions)
    : MessageHandler<DescribeProducersRequest, DescribeProducersResponse>(ApiKey.DescribeProducers)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        HashSet<(string Topic, int Index)> described = [];
        foreach (DescribeProducersRequest.TopicRequest wanted in exchange.Request.Topics)
        {
            DescribeProducersResponse.TopicResponse answers = exchange.Response.Topics.Add();
            answers.Name = wanted.Name;
            foreach (int index in wanted.PartitionIndexes.Where(index => described.Add((wanted.Name, index))))
            {
                PartitionAnswer answer = answers.Partitions.Add();
                answer.PartitionIndex = index;
                (answer.ErrorCode, ProducersOutcome outcome) =
                    await partitions.DescribeProducersAsync(context.Call, new(wanted.Name, index));
                if (answer.ErrorCode == ErrorCode.None)
                    Fill(answer, outcome);
                else
                    answer.ErrorMessage = ErrorText.MessageFor(answer.ErrorCode);
            }
        }

        return true;
    }

    private static void Fill(PartitionAnswer answer, in ProducersOutcome outcome)
    {
        foreach ((ProducerId id, ProducerWindow window) in outcome.Producers)
        {
            DescribeProducersResponse.ProducerState producer = answer.ActiveProducers.Add();
            (producer.ProducerId, producer.ProducerEpoch) = (id, window.Epoch);
            (producer.LastSequence, producer.LastTimestamp) = (window.LastSequence, window.TouchedAt);
            (producer.CoordinatorEpoch, producer.CurrentTxnStartOffset) =
                (window.CoordinatorEpoch, window.OpenSince.Value);
        }
    }
}
