using Broker.Model;
using Broker.Protocol.Records;
using Broker.Storage;

namespace Broker.Server.Partitions.Transactions;

/// <summary>
/// Finds the markers of decided transactions in a partition's log. Compaction keeps every abort marker, so a
/// transaction without a marker was committed. Thread-safe.
/// </summary>
internal sealed class TransactionEnds(Partition partition)
{
    private const int MinReadBytes = 4 << 10;
    private const int MaxReadBytes = 1 << 20;
    private const int MaxRemembered = 256;

    /// <summary>Each producer's last result, so that a long transaction is not searched again for every read.</summary>
    private readonly Dictionary<ProducerId, (Offset From, End End)> _remembered = [];

    /// <summary>Each producer's first marker from an offset on. Blocks on the disk.</summary>
    /// <returns>Null if that part of the log was deleted meanwhile, or is corrupt.</returns>
    public Dictionary<ProducerId, End>? Find(IEnumerable<ProducerId> producers, Offset from)
    {
        Dictionary<ProducerId, End> found = [];
        HashSet<ProducerId> missing = [];
        lock (_remembered)
        {
            foreach (ProducerId producer in producers)
            {
                if (_remembered.TryGetValue(producer, out var known) && known.From <= from && from <= known.End.At)
                    found[producer] = known.End;
                else
                    missing.Add(producer);
            }
        }

        using var slices = new LogSlices();
        (Offset next, Offset limit, int bytes) = (from, partition.HighWatermark, MinReadBytes);
        while (missing.Count > 0 && next < limit)
        {
            if (partition.Replica.ReadBatches(next, limit, bytes, atLeastOne: true, memoryOnly: false, slices)
                != ReadOutcome.Ok || slices.NextOffset <= next)
            {
                return null;
            }

            foreach (ReadOnlyMemory<byte> batch in slices.Pieces.SelectMany(AbortScan.BatchesIn))
            {
                RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
                if (header.Attributes.IsControl && TransactionMarker.Read(batch) is { } marker
                    && missing.Remove(header.ProducerId))
                {
                    var end = new End(header.BaseOffset, !marker.IsCommit);
                    found[header.ProducerId] = Remember(header.ProducerId, from, end);
                }
            }

            (next, bytes) = (slices.NextOffset, Math.Min(2 * bytes, MaxReadBytes));
        }

        return found;
    }

    private End Remember(ProducerId producer, Offset from, End end)
    {
        lock (_remembered)
        {
            if (_remembered.Count == MaxRemembered)
                _remembered.Clear();
            _remembered[producer] = (from, end);
            return end;
        }
    }

    /// <param name="At">The offset of the marker.</param>
    public readonly record struct End(Offset At, bool IsAbort);
}
