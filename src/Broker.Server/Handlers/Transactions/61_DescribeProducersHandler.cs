using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Producers;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.DescribeProducersRequest, Broker.Protocol.Messages.DescribeProducersResponse>;
using PartitionAnswer = Broker.Protocol.Messages.DescribeProducersResponse.PartitionResponse;

namespace Broker.Server.Handlers.Transactions;

/// <summary>
/// DescribeProducers, version 0, at any replica (KIP-664): what its committed log says, so that
/// a transaction that hangs can be found.
/// </summary>
internal sealed class DescribeProducersHandler(HandlerServices services)
    : MessageHandler<DescribeProducersRequest, DescribeProducersResponse>(ApiKey.DescribeProducers, services)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        foreach (DescribeProducersRequest.TopicRequest wanted in exchange.Request.Topics)
        {
            TopicImage? topic = Services.Cluster.Image.FindTopic(wanted.Name);
            DescribeProducersResponse.TopicResponse answers = exchange.Response.Topics.Add();
            answers.Name = wanted.Name;
            foreach (int index in wanted.PartitionIndexes)
            {
                PartitionAnswer answer = answers.Partitions.Add();
                answer.PartitionIndex = index;
                answer.ErrorCode = PartitionFinder.Find(Services, topic, index, out IPartition? partition);
                if (topic is null && TopicNames.Check(wanted.Name) is not null)
                    answer.ErrorCode = ErrorCode.InvalidTopicException;
                if (partition is not null)
                    Fill(answer, await partition.ProducersAsync());
                if (answer.ErrorCode != ErrorCode.None)
                    answer.ErrorMessage = ErrorText.MessageFor(answer.ErrorCode);
            }
        }

        return true;
    }

    private static void Fill(PartitionAnswer answer, in ProducersOutcome outcome)
    {
        answer.ErrorCode = FaultCode.OfRead(outcome.Fault);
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
