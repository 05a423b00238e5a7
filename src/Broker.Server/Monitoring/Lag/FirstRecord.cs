using System.Text.Json.Serialization;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Partitions;
using Broker.Server.Queues;
using Broker.Storage;

namespace Broker.Server.Monitoring.Lag;

/// <summary>The first record from an offset on that every consumer would get: no marker, and not aborted.</summary>
/// <param name="Timestamp">Null if the search ended at the offset without finding one.</param>
internal sealed record FirstRecord(
    long Offset, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? Timestamp)
{
    private const int MaxBatches = 32;

    /// <summary>On the leader. Starts the download of a remote record, and does not wait for it.</summary>
    /// <returns>Null if nothing could be read, and the bytes that were.</returns>
    public static async Task<(FirstRecord? Found, long Bytes)> FindAsync(Partition partition, long from)
    {
        (long offset, long bytes) = (from, 0);
        for (int i = 0; i < MaxBatches && offset < partition.HighWatermark.Value; i++)
        {
            using var read = new LogSlices();
            bool isStable = offset < partition.LastStable.Value;
            FetchOutcome outcome = await partition.ReadAsync(
                new FetchPosition(new(offset), new Term(-1), new Term(-1), isStable), 1, atLeastOne: true, read);
            if (outcome.Fault != PartitionFault.None || read.Bytes == 0)
                break;

            bytes += read.Bytes;
            RecordBatchHeader header = RecordBatchHeader.Read(read.Pieces[0].Span);
            if (StoredBatches.IsDeliverable(header, outcome.Aborted ?? []))
            {
                long timestamp =
                    header.Attributes.HasDeleteHorizon ? header.MaxTimestamp : StoredBatches.TimestampOf(header, 0);
                return (new(Math.Max(offset, header.BaseOffset.Value), timestamp), bytes);
            }

            offset = Math.Max(offset + 1, header.NextOffset.Value);
        }

        return (offset > from ? new(offset, null) : null, bytes);
    }
}
