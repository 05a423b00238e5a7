using System.Runtime.CompilerServices;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Network;
using Broker.Server.Partitions.Producers;

namespace Broker.Server.Handlers;

/// <summary>
/// An idempotent producer has several batches in flight. If one fails with a retriable error whose cause then passes,
/// the next is out of order by no fault of the producer's, and gets a retriable error too.
/// </summary>
/// <remarks>
/// Kafka returns OUT_OF_ORDER_SEQUENCE_NUMBER. librdkafka before 2.3 counts a batch as acknowledged once it has timed
/// out or lost its connection, so it takes that error on the next batch for lost records, and fails permanently.
/// </remarks>
internal sealed class SequenceGaps
{
    /// <summary>
    /// An idempotent producer has at most five batches in flight, so up to four follow a failed one before the producer
    /// learns of the failure.
    /// </summary>
    private const int SentUnknowing = 4;

    private readonly ConditionalWeakTable<ClientSession, Dictionary<(string Topic, int Partition), Gap>> _gaps = [];

    /// <summary>Whether a batch with this error can leave a gap in the sequence that its retry will fill.</summary>
    public static bool LeavesGap(ErrorCode error) => error is ErrorCode.NotLeaderOrFollower
        or ErrorCode.NotEnoughReplicas or ErrorCode.NotEnoughReplicasAfterAppend or ErrorCode.RequestTimedOut
        or ErrorCode.KafkaStorageError;

    /// <summary>Replaces the out-of-order errors that an earlier failed batch caused with retriable ones.</summary>
    /// <param name="unled">
    /// The batches that failed here with NOT_LEADER_OR_FOLLOWER, even if they were forwarded.
    /// </param>
    public async ValueTask SettleAsync(
        ProduceRequest request, ProduceResponse response, List<ProduceEntry> unled, RequestContext context)
    {
        // Waits for the outcomes of the earlier requests. That also serializes a connection's access to its gaps.
        await context.Session.UntilNextAsync(context.Frame);
        Dictionary<(string Topic, int Partition), Gap> gaps = _gaps.GetOrCreateValue(context.Session);
        foreach (ProduceEntry batch in ProduceEntry.Of(request, response))
        {
            bool isOutOfOrder = batch.Answer.ErrorCode == ErrorCode.OutOfOrderSequenceNumber;
            bool isUnled = unled.Contains(batch);
            bool leavesGap = isUnled || LeavesGap(batch.Answer.ErrorCode);
            if ((!isOutOfOrder && !leavesGap) || !IsNumbered(batch.Data, out RecordBatchHeader header))
                continue;

            (string, int) partition = (batch.Topic, batch.Data.Index);
            if (isOutOfOrder && gaps.TryGetValue(partition, out Gap? gap) && gap.Explains(header))
                (batch.Answer.ErrorCode, batch.Answer.ErrorMessage) = gap.Error;
            if (leavesGap)
                gaps[partition] = new Gap(header, isUnled);
        }
    }

    private static bool IsNumbered(ProduceRequest.PartitionProduceData data, out RecordBatchHeader header)
    {
        header = data.Records.Length < RecordBatchLayout.HeaderSize
            ? default
            : RecordBatchHeader.Read(data.Records.Memory.Span);
        return header is { IsIdempotent: true, RecordCount: > 0 };
    }

    /// <summary>The sequence gap that a failed batch leaves.</summary>
    private sealed class Gap(in RecordBatchHeader refused, bool isUnled)
    {
        private readonly (ProducerId Producer, short Epoch) _producer = (refused.ProducerId, refused.ProducerEpoch);
        private readonly int _sequence = refused.BaseSequence;
        private int _left = SentUnknowing;

        /// <summary>Clients read both codes as "not written, retry".</summary>
        public (ErrorCode Code, string? Message) Error => isUnled
            ? (ErrorCode.NotLeaderOrFollower, null)
            : (ErrorCode.NotEnoughReplicas, "An earlier batch of this producer failed. Retry from that batch.");

        public bool Explains(in RecordBatchHeader batch) =>
            _producer == (batch.ProducerId, batch.ProducerEpoch)
            && ProducerSequence.IsBehind(_sequence, batch.BaseSequence)
            && _left-- > 0;
    }
}
