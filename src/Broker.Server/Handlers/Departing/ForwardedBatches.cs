using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Replication;
using Broker.Server.Handlers.Dispatch;
using PartitionAnswer = Broker.Protocol.Messages.ProduceResponse.PartitionProduceResponse;
using PartitionData = Broker.Protocol.Messages.ProduceRequest.PartitionProduceData;

namespace Broker.Server.Handlers.Departing;

/// <summary>Encodes a client's batches as a Produce request to their leader, and decodes the response.</summary>
internal static class ForwardedBatches
{
    /// <summary>The newest Produce version that identifies topics by name.</summary>
    private const short MaxVersion = 12;

    public static ReadOnlyMemory<byte> Write(
        IEnumerable<ProduceEntry> batches, ProduceRequest request, in RequestContext context)
    {
        var passedOn = new ProduceRequest
        {
            Acks = request.Acks == 0 ? (short)1 : request.Acks,
            TimeoutMs = request.TimeoutMs,
            TransactionalId = request.TransactionalId,
        };
        foreach (ProduceEntry each in batches)
        {
            ProduceRequest.TopicProduceData topic = passedOn.TopicData.Add();
            topic.Name = each.Topic;
            PartitionData data = topic.PartitionData.Add();
            (data.Index, data.Records) = (each.Data.Index, each.Data.Records);
        }

        using var writer = new ProtocolWriter();
        short version = Math.Min(context.Version, MaxVersion);
        RequestHeader.For(ApiKey.Produce, version, context.Header.CorrelationId, context.Header.ClientId).Write(writer);
        passedOn.Write(writer, version);
        return writer.ToArray();
    }

    /// <summary>
    /// Replaces this broker's results with the leader's, or with REQUEST_TIMED_OUT if the outcome is unknown.
    /// </summary>
    /// <returns>False if the request did not reach the leader or was not served, so that nothing was written.</returns>
    public static bool TryRead(
        in PeerResult<ReadOnlyMemory<byte>> reply, IEnumerable<ProduceEntry> batches, in RequestContext context)
    {
        switch (reply.Status)
        {
            case PeerCallStatus.Ok when reply.Value.Length > 0:
                Read(reply.Value, batches, context);
                return true;
            case PeerCallStatus.Lost or PeerCallStatus.TimedOut or PeerCallStatus.Failed:
                foreach (ProduceEntry each in batches)
                    each.Answer.ErrorCode = ErrorCode.RequestTimedOut;
                return true;
            default:
                return false;
        }
    }

    private static void Read(ReadOnlyMemory<byte> body, IEnumerable<ProduceEntry> batches, in RequestContext context)
    {
        var reader = new ProtocolReader(body);
        short version = Math.Min(context.Version, MaxVersion);
        ResponseHeader.Read(ref reader, context.Header.Api!, version);
        var response = new ProduceResponse();
        response.Read(ref reader, version);
        foreach ((ProduceEntry asked, PartitionAnswer found) in batches.Zip(
            response.Responses.SelectMany(topic => topic.PartitionResponses)))
        {
            PartitionAnswer answer = asked.Answer;
            (answer.ErrorCode, answer.ErrorMessage) = (found.ErrorCode, found.ErrorMessage);
            (answer.BaseOffset, answer.LogAppendTimeMs) = (found.BaseOffset, found.LogAppendTimeMs);
            answer.LogStartOffset = found.LogStartOffset;
            foreach (ProduceResponse.BatchIndexAndErrorMessage record in found.RecordErrors)
                answer.RecordErrors.Add(record);
        }
    }
}
