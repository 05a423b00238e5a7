using Broker.Model;
using Broker.Protocol.Records;

namespace Broker.Server.Partitions.Producers;

/// <summary>The producer fields from the header of an idempotent or transactional batch.</summary>
internal readonly record struct ProducerBatch(
    ProducerId Producer, short Epoch, int FirstSequence, int Count, Offset BaseOffset, long Timestamp)
{
    public bool IsTransactional { get; init; }

    /// <summary>False for a group's offsets, which its coordinator writes on behalf of a producer.</summary>
    public bool HasSequence => FirstSequence >= 0;

    public int LastSequence => ProducerSequence.Add(FirstSequence, Count - 1);

    public static ProducerBatch Of(in RecordBatchHeader header, Offset baseOffset) => new(
        header.ProducerId,
        header.ProducerEpoch,
        header.BaseSequence,
        header.LastOffsetDelta + 1,
        baseOffset,
        header.MaxTimestamp)
    {
        IsTransactional = header.Attributes.IsTransactional,
    };
}
