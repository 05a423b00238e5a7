using Broker.Client.Consuming;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Queues.Consuming;

/// <summary>Copies a record out of its response, as a <see cref="QueueRecord{TKey, TValue}"/>.</summary>
internal delegate object RecordDecoder(in FetchedRecord record, RecordLock recordLock, int deliveryCount);

/// <summary>One partition of a ShareFetch response, decoded.</summary>
/// <param name="Corruption">Why decoding ended early. The locks of the remaining records expire.</param>
internal sealed record AcquiredRecords(
    SessionPartition Partition, ShareFetchResponse.PartitionData Data, List<RecordLock> Locks, Exception? Corruption)
{
    /// <summary>Skips records that were not acquired, and adds gaps for acquired offsets without a record.</summary>
    public static AcquiredRecords Read(
        SessionPartition partition, ShareFetchResponse.PartitionData data, RecordDecoder decode)
    {
        List<RecordLock> locks = [];
        try
        {
            using FetchedBatches batches = new(new Offset(0), data.Records.Memory);
            bool hasRecord = batches.TryRead(out FetchedRecord record);
            foreach (var range in data.AcquiredRecords.OrderBy(each => each.FirstOffset))
            {
                long next = range.FirstOffset;
                for (; hasRecord && record.Offset.Value <= range.LastOffset; hasRecord = batches.TryRead(out record))
                {
                    long offset = record.Offset.Value;
                    if (offset < next)
                        continue;
                    if (offset > next)
                        locks.Add(new(partition, next, offset - 1));
                    int bytes = record.View.Key.Length + record.View.Value.Length;
                    RecordLock held =
                        new(partition, offset, offset) { Bytes = bytes, DeliveryCount = range.DeliveryCount };
                    held.Record = decode(record, held, range.DeliveryCount);
                    locks.Add(held);
                    next = offset + 1;
                }

                // An offset after the last complete batch may have a record, which a gap would discard.
                if (Math.Min(range.LastOffset, batches.NextOffset.Value - 1) is var last && next <= last)
                    locks.Add(new(partition, next, last));
            }

            return new(partition, data, locks, null);
        }
        catch (ProtocolException e)
        {
            return new(partition, data, locks, new ProtocolException($"{partition.Name} is corrupt: {e.Message}", e));
        }
    }
}
