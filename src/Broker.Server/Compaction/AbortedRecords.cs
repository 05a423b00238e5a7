using Broker.Model;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Storage;

namespace Broker.Server.Compaction;

/// <summary>Identifies the records of aborted transactions. It covers only transactions that have ended.</summary>
internal sealed class AbortedRecords
{
    public static readonly AbortedRecords None = new([]);

    private readonly Dictionary<ProducerId, List<AbortedTransaction>> _byProducer = [];

    /// <summary>The offsets for which the index may omit aborted records, and their markers.</summary>
    private (Offset From, Offset Below, TransactionEnds Ends)? _omitted;

    /// <param name="aborted">In the order of their markers.</param>
    public AbortedRecords(IEnumerable<AbortedTransaction> aborted)
    {
        foreach (AbortedTransaction transaction in aborted)
        {
            if (!_byProducer.TryGetValue(transaction.Producer, out List<AbortedTransaction>? all))
                _byProducer.Add(transaction.Producer, all = []);
            all.Add(transaction);
        }
    }

    public static AbortedRecords Of(Partition partition)
    {
        Offset from = Offset.Max(partition.Replica.CompactedBelow, partition.Replica.LocalStart);
        return new AbortedRecords(partition.Transactions.AllAborted())
        {
            _omitted = (from, partition.Transactions.OmittedBelow, partition.TransactionEnds),
        };
    }

    /// <summary>Whether the producer's transactional batch at an offset was aborted. May block on the disk.</summary>
    /// <param name="next">The offset after the batch. The log may start inside the batch.</param>
    /// <exception cref="StorageException">The log cannot be read.</exception>
    public bool Have(ProducerId producer, Offset at, Offset next)
    {
        if (_omitted is { } omitted && next > omitted.From && at < omitted.Below)
        {
            return omitted.Ends.Find([producer], Offset.Max(at, omitted.From))?.GetValueOrDefault(producer).IsAbort
                ?? throw new StorageException($"cannot read the transaction marker after offset {at}");
        }

        if (!_byProducer.TryGetValue(producer, out List<AbortedTransaction>? all))
            return false;
        (int low, int high) = (0, all.Count);
        while (low < high)
        {
            int middle = low + ((high - low) / 2);
            if (all[middle].Last < at)
                low = middle + 1;
            else
                high = middle;
        }

        return low < all.Count && all[low].First <= at;
    }
}
