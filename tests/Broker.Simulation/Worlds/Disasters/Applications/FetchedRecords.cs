using System.Text;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;

namespace Broker.Simulation.Worlds.Disasters.Applications;

/// <summary>The records of a response that a consumer passes to its application.</summary>
/// <param name="End">The position after the last batch; null without a batch.</param>
internal sealed record FetchedRecords(List<(long Offset, string Key)> Records, CommittedOffset? End)
{
    /// <param name="transactions">The aborted ones, whose records are left out.</param>
    public static FetchedRecords Of(
        ReadOnlyMemory<byte> batches, long from, IEnumerable<FetchResponse.AbortedTransaction>? transactions)
    {
        List<(long, string)> records = [];
        CommittedOffset? end = null;
        HashSet<long> aborted = [];
        Queue<FetchResponse.AbortedTransaction> listed = new((transactions ?? []).OrderBy(each => each.FirstOffset));
        using var reader = new RecordBatchReader();
        while (!batches.IsEmpty)
        {
            RecordBatchHeader batch = RecordBatchHeader.Read(batches.Span);
            reader.Open(batches[..(int)batch.SizeInBytes]);
            batches = batches[(int)batch.SizeInBytes..];
            end = new(batch.NextOffset.Value, batch.LeaderEpoch);
            while (listed.TryPeek(out FetchResponse.AbortedTransaction? next) && next.FirstOffset < end.Value.Offset)
                aborted.Add(listed.Dequeue().ProducerId.Value);
            if (batch.Attributes.IsControl)
            {
                aborted.Remove(batch.ProducerId.Value);
                continue;
            }

            while (!aborted.Contains(batch.ProducerId.Value) && reader.TryRead(out RecordView record))
            {
                if (batch.BaseOffset.Value + record.OffsetDelta is var offset && offset >= from)
                    records.Add((offset, Encoding.UTF8.GetString(record.Key)));
            }
        }

        return new(records, end);
    }
}
