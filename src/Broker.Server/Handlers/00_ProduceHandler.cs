using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Server.Handlers.Departing;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Broker.Server.Partitions;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.ProduceRequest, Broker.Protocol.Messages.ProduceResponse>;
using PartitionAnswer = Broker.Protocol.Messages.ProduceResponse.PartitionProduceResponse;

namespace Broker.Server.Handlers;

/// <summary>
/// Produce, versions 3 to 13; 0 to 2 are advertised for old librdkafkas and answered with UNSUPPORTED_VERSION in the
/// body.
/// Each partition is answered for itself. All batches are queued at their partitions before this returns for the first
/// time, so that the connection's next request can begin; those of a transaction wait at their partition's gate, in
/// their order.
/// Version 13 identifies topics by id. For producers that outlive a topic see <see cref="UnknownProducers"/>.
/// With acks=0 nothing is answered, and an error closes the connection: the one way to tell such a client.
/// </summary>
internal sealed class ProduceHandler(HandlerServices services)
    : MessageHandler<ProduceRequest, ProduceResponse>(ApiKey.Produce, services)
{
    private const short FirstWithLeaders = 10;

    /// <summary>From here on clients know that they can go on once they have aborted (KIP-890).</summary>
    private const short FirstWithAbortable = 11;

    /// <summary>From here on writing adds a partition to the transaction (KIP-890, part 2).</summary>
    private const short FirstThatJoins = 12;

    private const short FirstById = 13;

    private readonly UnknownProducers _unknownProducers = new();

    private readonly LateBatches _late = new(services);

    private readonly SequenceGaps _gaps = new();

    public override bool Overlaps => true;

    protected override bool KeepsFrame => true;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        ProduceRequest request = exchange.Request;
        int partitions = 0;
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
            partitions += topic.PartitionData.Count;

        (ErrorCode Code, string Message) refusal = Refusal(request, context.Version, partitions);
        if (refusal.Code != ErrorCode.None)
            RefuseAll(exchange, refusal);
        else if (partitions == 1)
            await ProduceOneAsync(exchange, context);
        else
            await ProduceAllAsync(exchange, context, partitions);

        // What another broker passed on goes no further.
        bool isClients = !context.Session.Client.IsBroker;
        bool isLeaving = isClients && Services.Departure.IsUnderWay;
        if (isLeaving)
        {
            // The next batch may wait for that in the client's kernel, and would be lost with the connection.
            context.Session.AcknowledgeNow();
            Services.Departure.NoteWriter();
        }

        bool isPassedOn = false;
        if (MayBeMended(exchange.Response))
        {
            List<AnsweredBatch> unled = [.. AnsweredBatch.Of(request, exchange.Response).Where(IsUnled)];
            isPassedOn = isClients && await _late.PassOnAsync(request, exchange.Response, context);
            await _gaps.SettleAsync(request, exchange.Response, unled, context);
        }

        if (request.Acks == 0)
        {
            RequireNoError(exchange.Response);
            return false;
        }

        if (isLeaving && !await SettleAsync(exchange.Response, context))
            return false;

        // librdkafka waits for the answers to what else it has under way before it writes elsewhere, and then forgets
        // for up to a second to connect with a leader that it has no connection with. So it is told in a quiet moment.
        bool isSentElsewhere = isPassedOn && (context.Session.IsOfSdk || context.Session.InFlight <= 1);
        foreach (ProduceResponse.TopicProduceResponse topic in exchange.Response.Responses)
        {
            foreach (PartitionAnswer answer in topic.PartitionResponses)
                AddHint(exchange.Response, answer, topic.Name, context, isSentElsewhere);
        }

        return true;
    }

    /// <summary>Whether such an answer may be made a better one before the client hears it.</summary>
    internal static bool MayBeMended(ErrorCode code) =>
        code is ErrorCode.NotLeaderOrFollower or ErrorCode.OutOfOrderSequenceNumber;

    private static bool MayBeMended(ProduceResponse response)
    {
        foreach (ProduceResponse.TopicProduceResponse topic in response.Responses)
        {
            foreach (PartitionAnswer answer in topic.PartitionResponses)
            {
                if (MayBeMended(answer.ErrorCode))
                    return true;
            }
        }

        return false;
    }

    private static bool IsUnled(AnsweredBatch batch) => batch.Answer.ErrorCode == ErrorCode.NotLeaderOrFollower;

    internal static bool HearsLeaders(in RequestContext context) => context.Version >= FirstWithLeaders;

    /// <summary>False: the client is to ask another broker, and hears nothing from this one.</summary>
    private ValueTask<bool> SettleAsync(ProduceResponse response, in RequestContext context)
    {
        List<(string Topic, int Index)> moved = [];
        bool isWritten = false;
        foreach (ProduceResponse.TopicProduceResponse topic in response.Responses)
        {
            foreach (PartitionAnswer answer in topic.PartitionResponses)
            {
                if (answer.ErrorCode == ErrorCode.NotLeaderOrFollower)
                    moved.Add((topic.Name, answer.Index));
                else
                    isWritten = true;
            }
        }

        if (moved.Count == 0)
            return new ValueTask<bool>(true);

        // What was written has to be said: a client that does not number its batches would write it again.
        string listener = context.Listener;
        return Services.Departure.SettleAsync(
            context.Session,
            isWritten || HearsLeaders(context),
            () => moved.TrueForAll(each => PartitionFinder.IsLedElsewhere(
                Services.Cluster, Services.Cluster.Image.FindTopic(each.Topic), each.Index, listener)));
    }

    private (ErrorCode Code, string Message) Refusal(ProduceRequest request, short version, int partitions)
    {
        if (!Api.Serves(version))
            return (ErrorCode.UnsupportedVersion, "");
        if (request.Acks is not (0 or 1 or -1))
            return (ErrorCode.InvalidRequiredAcks, $"acks is {request.Acks}; 0, 1 or -1 (all) are allowed.");

        int limit = Services.Options.Requests.MaxPartitions;
        return partitions > limit
            ? (ErrorCode.InvalidRequest, $"The request names {partitions} partitions; {limit} are allowed at most.")
            : (ErrorCode.None, "");
    }

    private async ValueTask ProduceOneAsync(Answers exchange, RequestContext context)
    {
        foreach (ProduceRequest.TopicProduceData data in exchange.Request.TopicData)
        {
            if (data.PartitionData.Count == 0)
                continue;

            TopicImage? topic = Resolve(data, context);
            PartitionAnswer answer = Add(exchange.Response, data, data.PartitionData[0].Index);
            ProduceRequest.PartitionProduceData part = data.PartitionData[0];
            if (Begin(topic, part, answer, context) is { } partition)
            {
                ProduceBatch batch = BatchOf(exchange.Request, part, context, isAlone: true);
                batch = _unknownProducers.Admit(context.Session, partition.Id, batch);
                ProduceOutcome outcome = await partition.ProduceAsync(batch, AcksOf(exchange), DeadlineOf(exchange));
                Fill(answer, _unknownProducers.Defer(context.Session, partition.Id, batch, outcome), context);
            }
        }
    }

    private async ValueTask ProduceAllAsync(Answers exchange, RequestContext context, int partitions)
    {
        var queued = new List<(PartitionAnswer Answer, Task<ProduceOutcome> Outcome)>(partitions);
        (short acks, long deadline) = (AcksOf(exchange), DeadlineOf(exchange));
        foreach (ProduceRequest.TopicProduceData data in exchange.Request.TopicData)
        {
            TopicImage? topic = Resolve(data, context);
            ProduceResponse.TopicProduceResponse answers = exchange.Response.Responses.Add();
            (answers.Name, answers.TopicId) = (data.Name, data.TopicId);
            foreach (ProduceRequest.PartitionProduceData part in data.PartitionData)
            {
                PartitionAnswer answer = answers.PartitionResponses.Add();
                answer.Index = part.Index;
                if (Begin(topic, part, answer, context) is { } partition)
                {
                    ProduceBatch batch = BatchOf(exchange.Request, part, context, isAlone: false);
                    queued.Add((answer, ProduceAsync(context.Session, partition, batch, acks, deadline)));
                }
            }
        }

        foreach ((PartitionAnswer answer, Task<ProduceOutcome> outcome) in queued)
            Fill(answer, await outcome, context);
    }

    private async Task<ProduceOutcome> ProduceAsync(
        ClientSession session, IPartition partition, ProduceBatch batch, short acks, long deadline)
    {
        batch = _unknownProducers.Admit(session, partition.Id, batch);
        ProduceOutcome outcome = await partition.ProduceAsync(batch, acks, deadline);
        return _unknownProducers.Defer(session, partition.Id, batch, outcome);
    }

    /// <summary>Also fills in the name of a topic given by id: forwarding and leader hints use names.</summary>
    private TopicImage? Resolve(ProduceRequest.TopicProduceData data, in RequestContext context)
    {
        if (context.Version < FirstById)
            return Services.Cluster.Image.FindTopic(data.Name);

        TopicImage? topic = Services.Cluster.Image.FindTopic(data.TopicId);
        data.Name = topic?.Name ?? "";
        return topic;
    }

    /// <summary>The partition to produce to, or null and the reason in the answer.</summary>
    private IPartition? Begin(
        TopicImage? topic, ProduceRequest.PartitionProduceData part, PartitionAnswer answer, in RequestContext context)
    {
        (answer.BaseOffset, answer.LogAppendTimeMs, answer.LogStartOffset) = (-1, -1, -1);
        answer.ErrorCode = PartitionFinder.Find(Services, topic, part.Index, out IPartition? partition);
        if (topic is null && context.Version >= FirstById)
            answer.ErrorCode = ErrorCode.UnknownTopicId;
        if (topic is not null && InternalTopics.IsInternal(topic.Name))
        {
            (answer.ErrorCode, answer.ErrorMessage) = (ErrorCode.InvalidTopicException, "The topic is internal.");
            return null;
        }

        if (answer.ErrorCode == ErrorCode.None && part.Records.Length == 0)
        {
            (answer.ErrorCode, answer.ErrorMessage) = (ErrorCode.InvalidRecord, "There is no record batch.");
            return null;
        }

        return partition;
    }

    private static PartitionAnswer Add(ProduceResponse response, ProduceRequest.TopicProduceData topic, int partition)
    {
        ProduceResponse.TopicProduceResponse answers = response.Responses.Add();
        (answers.Name, answers.TopicId) = (topic.Name, topic.TopicId);
        PartitionAnswer answer = answers.PartitionResponses.Add();
        answer.Index = partition;
        return answer;
    }

    private static short AcksOf(Answers exchange) => exchange.Request.Acks == -1 ? (short)-1 : (short)1;

    private long DeadlineOf(Answers exchange) => Services.Deadlines.After(exchange.Request.Acks == -1
        ? Patience.Of(exchange.Request.TimeoutMs)
        : Patience.AtLeastDefault(exchange.Request.TimeoutMs));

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

    private void AddHint(
        ProduceResponse response, PartitionAnswer answer, string name, in RequestContext context, bool isSentElsewhere)
    {
        if (answer.ErrorCode != ErrorCode.None)
            answer.ErrorMessage ??= ErrorText.MessageFor(answer.ErrorCode);
        else if (!isSentElsewhere)
            return;
        if (!TryFindHint(answer, name, context.Listener, out LeaderView leader, out NodeAddress node))
            return;

        answer.CurrentLeader = new() { LeaderId = leader.Leader, LeaderEpoch = leader.Epoch.Value };
        foreach (ProduceResponse.NodeEndpoint known in response.NodeEndpoints)
        {
            if (known.NodeId == leader.Leader)
                return;
        }

        ProduceResponse.NodeEndpoint endpoint = response.NodeEndpoints.Add();
        (endpoint.NodeId, endpoint.Host, endpoint.Port) = (leader.Leader, node.Address.Host, node.Address.Port);
        endpoint.Rack = node.Rack;
    }

    private bool TryFindHint(
        PartitionAnswer answer, string name, string listener, out LeaderView leader, out NodeAddress node)
    {
        TopicImage? topic = Services.Cluster.Image.FindTopic(name);
        if (answer.ErrorCode == ErrorCode.None)
        {
            return PartitionFinder.TryFindLeader(
                Services.Cluster, topic, answer.Index, listener, out leader, out node)
                && leader.Leader != Services.Cluster.Self;
        }

        (leader, node) = (default, default);
        return PartitionFinder.WantsHint(answer.ErrorCode) && PartitionFinder.TryFindHint(
            Services, answer.ErrorCode, topic, answer.Index, listener, out leader, out node);
    }

    private static void RefuseAll(Answers exchange, (ErrorCode Code, string Message) refusal)
    {
        foreach (ProduceRequest.TopicProduceData data in exchange.Request.TopicData)
        {
            foreach (ProduceRequest.PartitionProduceData part in data.PartitionData)
            {
                PartitionAnswer answer = Add(exchange.Response, data, part.Index);
                (answer.BaseOffset, answer.ErrorCode, answer.ErrorMessage) = (-1, refusal.Code, refusal.Message);
            }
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
                        $"it produced with acks=0 to {topic.Name}-{answer.Index} and failed: "
                        + (answer.ErrorMessage ?? ErrorText.MessageFor(answer.ErrorCode)));
                }
            }
        }
    }
}
