using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Broker.Metadata;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Handlers.Departing;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Broker.Server.Partitions;
using Broker.Server.Security;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.ProduceRequest, Broker.Protocol.Messages.ProduceResponse>;
using PartitionAnswer = Broker.Protocol.Messages.ProduceResponse.PartitionProduceResponse;

namespace Broker.Server.Handlers;

/// <summary>
/// Produce, versions 3 to 13. Versions 0 to 2 are advertised for old librdkafka releases, and get UNSUPPORTED_VERSION
/// in the body. Each partition has its own result. All batches are queued at their partitions before the handler first
/// yields, so that the connection's next request can start; transactional batches wait for verification there, in
/// order. Version 13 identifies topics by id. For producers that outlive a topic, see <see cref="UnknownProducers"/>.
/// With acks=0 there is no response, so an error is signalled by closing the connection.
/// </summary>
internal sealed class ProduceHandler(
    ProduceService produce, ProduceRedirects redirects, RefreshErrors refresh, RequestLimits limits)
    : MessageHandler<ProduceRequest, ProduceResponse>(ApiKey.Produce)
{
    /// <summary>The first version whose clients understand TRANSACTION_ABORTABLE (KIP-890).</summary>
    private const short FirstWithAbortable = 11;

    /// <summary>The first version in which a write adds its partition to the transaction (KIP-890, part 2).</summary>
    private const short FirstThatJoins = 12;

    private const short FirstById = 13;

    private readonly UnknownProducers _unknownProducers = new();



    public override bool Overlaps => true;

    protected override bool KeepsFrame(in RequestContext context) => true;

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        (ProduceRequest request, ProduceResponse response) = (exchange.Request, exchange.Response);
        context.Charge(ClientQuota.ProducerByteRate, context.Frame.Length);
        int partitions = 0;
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
            partitions += topic.PartitionData.Count;

        (ErrorCode Code, string Message) refusal = Refusal(request, context.Version, partitions);
        List<Task>? appends = partitions > 1 ? new(partitions) : null;
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
        {
            ProduceResponse.TopicProduceResponse results = response.Responses.Add();
            foreach (ProduceRequest.PartitionProduceData part in topic.PartitionData)
            {
                PartitionAnswer result = results.PartitionResponses.Add();
                (result.Index, result.BaseOffset) = (part.Index, -1);
                (result.LogAppendTimeMs, result.LogStartOffset) = (-1, -1);
                if (refusal.Code != ErrorCode.None)
                    (result.ErrorCode, result.ErrorMessage) = refusal;
                else if (appends is null)
                    await AppendAsync(request, topic, part, result, context, isAlone: true);
                else
                    appends.Add(ToTask(AppendAsync(request, topic, part, result, context, isAlone: false)));
            }

            (results.Name, results.TopicId) = (topic.Name, topic.TopicId);
        }

        for (int i = 0; i < appends?.Count; i++)
            await appends[i];
        bool responds = await redirects.CompleteAsync(request, response, context);
        if (request.Acks == 0)
            RequireNoError(response);
        return responds && request.Acks != 0;

        static async Task ToTask(ValueTask append) => await append;
    }

    private (ErrorCode Code, string Message) Refusal(ProduceRequest request, short version, int partitions)
    {
        if (!Api.Serves(version))
            return (ErrorCode.UnsupportedVersion, "");
        if (request.Acks is not (0 or 1 or -1))
            return (ErrorCode.InvalidRequiredAcks, $"acks is {request.Acks}; 0, 1 or -1 (all) are allowed.");

        int limit = limits.MaxPartitions;
        return partitions > limit
            ? (ErrorCode.InvalidRequest, $"The request has {partitions} partitions; the maximum is {limit}.")
            : (ErrorCode.None, "");
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    private async ValueTask AppendAsync(
        ProduceRequest request,
        ProduceRequest.TopicProduceData topic,
        ProduceRequest.PartitionProduceData part,
        PartitionAnswer result,
        RequestContext context,
        bool isAlone)
    {
        CallContext call = context.Call with
        {
            Timeout = request.Acks == -1
                ? RequestTimeouts.Of(request.TimeoutMs)
                : RequestTimeouts.AtLeastDefault(request.TimeoutMs),
        };
        var wanted = TopicRef.Of(topic.Name, topic.TopicId, context.Version >= FirstById);
        ProduceService.Target target = produce.Open(call, wanted, part.Index, request.TransactionalId);

        // Forwarding and leader hints use the name, which version 13 does not send.
        topic.Name = target.Topic ?? topic.Name;
        if (target.Partition is not { } partition)
            (result.ErrorCode, result.ErrorMessage) = (target.Error, target.Message);
        else if (part.Records.Length == 0)
            (result.ErrorCode, result.ErrorMessage) = (ErrorCode.InvalidRecord, "The request has no record batch.");
        else if (request.Acks == -1 && refresh.Refuses(partition.Id, part.Records.Memory.Span, context))
            (result.ErrorCode, result.ErrorMessage) = (ErrorCode.NotLeaderOrFollower, RefreshErrors.Message);
        else
        {
            ProduceBatch batch =
                _unknownProducers.Admit(context.Session, partition.Id, BatchOf(request, part, context, isAlone));
            ProduceOutcome outcome = await produce.AppendAsync(call, target, batch, request.Acks == -1);
            Fill(result, _unknownProducers.Defer(context.Session, partition.Id, batch, outcome), context);
            if (result.ErrorCode == ErrorCode.None)
                refresh.OnAppended(partition.Id, part.Records.Memory.Span, context);
        }
    }

    private static ProduceBatch BatchOf(
        ProduceRequest request, ProduceRequest.PartitionProduceData part, in RequestContext context, bool isAlone)
    {
        RequestFrame frame = context.Frame;
        MemoryMarshal.TryGetArray(part.Records.Memory, out ArraySegment<byte> bytes);
        MemoryMarshal.TryGetArray<byte>(frame.Buffer.Memory, out ArraySegment<byte> buffer);
        return new ProduceBatch(frame.Buffer, bytes.Offset - buffer.Offset, bytes.Count, isAlone)
        {
            TransactionalId = request.TransactionalId,
            JoinsTransaction = context.Version >= FirstThatJoins,
        };
    }

    private static void Fill(PartitionAnswer answer, ProduceOutcome outcome, in RequestContext context)
    {
        answer.ErrorCode = outcome.Fault == PartitionFault.NotOfTransaction && context.Version >= FirstWithAbortable
            ? ErrorCode.TransactionAbortable
            : FaultCode.OfProduce(outcome.Fault);
        answer.BaseOffset = outcome.BaseOffset.Value;
        answer.LogAppendTimeMs = outcome.LogAppendTime;
        answer.LogStartOffset = outcome.LogStart.Value;
        if (answer.ErrorCode == ErrorCode.None)
            return;

        answer.ErrorMessage = outcome.Message ?? ErrorText.MessageFor(answer.ErrorCode);
        if (outcome.BadRecord < 0)
            return;

        foreach (RecordError error in outcome.RecordErrors ?? [new(outcome.BadRecord, answer.ErrorMessage)])
        {
            ProduceResponse.BatchIndexAndErrorMessage record = answer.RecordErrors.Add();
            (record.BatchIndex, record.BatchIndexErrorMessage) = error;
        }
    }

    private static void RequireNoError(ProduceResponse response)
    {
        foreach (ProduceResponse.TopicProduceResponse topic in response.Responses)
        {
            foreach (PartitionAnswer answer in topic.PartitionResponses)
            {
                if (answer.ErrorCode != ErrorCode.None)
                {
                    throw new ClientLostException(
                        $"its acks=0 produce request to {AuditLog.Escape(topic.Name)}-{answer.Index} failed: "
                        + AuditLog.Escape(answer.ErrorMessage ?? ErrorText.MessageFor(answer.ErrorCode)));
                }
            }
        }
    }
}
