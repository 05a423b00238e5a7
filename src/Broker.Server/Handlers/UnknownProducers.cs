using System.Runtime.CompilerServices;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Network;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Producers;

namespace Broker.Server.Handlers;

/// <summary>
/// Lets an idempotent producer continue at a nonzero sequence on a partition that has never seen it, as happens when
/// its topic is deleted and created again, or that has lost its last batches in a recovery or restore.
/// </summary>
/// <remarks>
/// Such a batch may instead have overtaken one that failed during an election, so appending it at once could reorder
/// records. Sequence errors are no way out: librdkafka treats them as fatal, UNKNOWN_PRODUCER_ID too if the batch was
/// ever retried. So the batch first gets a retriable error. Producers retry from their oldest unacknowledged batch:
/// if the same batch returns on the connection with no earlier one ahead of it, nothing precedes it.
/// </remarks>
internal sealed class UnknownProducers
{
    /// <summary>The earliest deferred batch per connection and partition. Each dictionary is its own lock.</summary>
    private readonly ConditionalWeakTable<ClientSession, Dictionary<PartitionId, RecordBatchHeader>> _deferred = [];

    /// <summary>Marks the retry of a deferred batch. Call for every batch, in the order of arrival.</summary>
    public ProduceBatch Admit(ClientSession session, PartitionId partition, in ProduceBatch batch)
    {
        if (!_deferred.TryGetValue(session, out Dictionary<PartitionId, RecordBatchHeader>? deferred)
            || batch.Length < RecordBatchLayout.HeaderSize)
        {
            return batch;
        }

        RecordBatchHeader header = HeaderOf(batch);
        lock (deferred)
        {
            if (!deferred.TryGetValue(partition, out RecordBatchHeader first) || Precedes(first, header))
                return batch;

            deferred.Remove(partition);
            return batch with
            {
                MayStartSequence = IsSameProducer(first, header) && first.BaseSequence == header.BaseSequence,
            };
        }
    }

    /// <summary>Makes an unknown producer's sequence error retriable, and returns other outcomes unchanged.</summary>
    public ProduceOutcome Defer(
        ClientSession session, PartitionId partition, in ProduceBatch batch, in ProduceOutcome outcome)
    {
        // The SDK recovers from the sequence error by itself.
        if (!outcome.IsProducerUnknown || session.IsOfSdk)
            return outcome;

        // With an epoch per transaction, sequences start at 0: the transaction has lost records and must abort.
        RecordBatchHeader header = HeaderOf(batch);
        if (header.Attributes.IsTransactional && batch.JoinsTransaction)
            return outcome;

        Dictionary<PartitionId, RecordBatchHeader> deferred = _deferred.GetValue(session, _ => []);
        lock (deferred)
        {
            if (!deferred.TryGetValue(partition, out RecordBatchHeader first) || !Precedes(first, header))
                deferred[partition] = header;
        }

        return new ProduceOutcome(PartitionFault.NotLeader)
        {
            Message = "The partition lacks this producer's last batch. Retry from the oldest unacknowledged batch.",
        };
    }

    private static RecordBatchHeader HeaderOf(in ProduceBatch batch) =>
        RecordBatchHeader.Read(batch.Buffer.Span.Slice(batch.Start, batch.Length));

    private static bool IsSameProducer(in RecordBatchHeader left, in RecordBatchHeader right) =>
        (left.ProducerId, left.ProducerEpoch) == (right.ProducerId, right.ProducerEpoch);

    private static bool Precedes(in RecordBatchHeader first, in RecordBatchHeader second) =>
        IsSameProducer(first, second) && ProducerSequence.IsBehind(first.BaseSequence, second.BaseSequence);
}
