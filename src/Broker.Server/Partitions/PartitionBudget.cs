using Broker.Server.Budgets;
using Broker.Server.Partitions.Producers;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Partitions;

/// <summary>
/// Counts a replica's producers and aborted transactions, with its topic as their owner, and admits new ones. The
/// methods run on the group's loop.
/// </summary>
internal sealed class PartitionBudget(Partition partition, PartitionResources resources)
{
    internal const int AbortedBytes = 64;

    /// <summary>A partition may always index this many, however full other partitions have made the budget.</summary>
    internal const int GuaranteedAborted = 64;

    private const int MinEvictedPerCheckpoint = 64;

    private readonly BudgetAccount _producers = new(resources.Budgets.Producers);
    private readonly BudgetAccount _aborted = new(resources.Budgets.AbortedTransactions);
    private int _producersAfterEviction;
    private int _evictedSinceCheckpoint;

    public bool HasProducers => _producers.Bytes > 0;

    public bool ShouldEvictProducers => HasProducers && resources.Budgets.Producers.IsHalfUsed;

    /// <summary>A restart would load more evicted producers from the log than the partition has now.</summary>
    public bool NeedsCheckpoint => Volatile.Read(ref _evictedSinceCheckpoint)
        >= Math.Max(MinEvictedPerCheckpoint, _producers.Bytes / NewEntries.ProducerBytes);

    /// <summary>Whether <see cref="TrimAborted"/> would free anything.</summary>
    public bool CanTrimAborted => _aborted.Bytes > 0 && (IsPressing || CountCompacted() > 0);

    private TransactionIndex Transactions => partition.Transactions;

    private bool IsPressing => _aborted.Bytes >= GuaranteedAborted * AbortedBytes
        && resources.Budgets.AbortedTransactions.IsPressedBy(partition.Topic, _aborted.Bytes);

    public void Recount()
    {
        _producers.Set(partition.Topic, (long)partition.Producers.Count * NewEntries.ProducerBytes);
        long before = _aborted.Bytes;
        CountAborted();
        if (_aborted.Bytes > before && IsPressing)
            TrimAborted();
    }

    /// <summary>An eviction visits every producer, so the next one waits until their number has grown.</summary>
    public void Committed()
    {
        Recount();
        int count = partition.Producers.Count;
        _producersAfterEviction = Math.Min(_producersAfterEviction, count);
        if (count - _producersAfterEviction > count / 32)
            EvictProducers();
    }

    /// <summary>Evicts from an idle partition too. Returns whether the checkpoint must be rewritten.</summary>
    public bool TrimProducers()
    {
        EvictProducers();
        return Interlocked.Exchange(ref _evictedSinceCheckpoint, 0) > 0;
    }

    /// <summary>
    /// Frees the aborted transactions that compaction has removed, and the older half if the budget is nearly full.
    /// Returns whether there were any.
    /// </summary>
    public bool TrimAborted()
    {
        int count = Math.Max(CountCompacted(), IsPressing ? Transactions.AbortedCount / 2 : 0);
        Transactions.Omit(count);
        CountAborted();
        return count > 0;
    }

    public void Close()
    {
        _producers.Close();
        _aborted.Close();
    }

    /// <summary>Null if the batch may be appended, and otherwise the reason.</summary>
    /// <remarks>The coordinator has admitted a transactional producer, and its marker adds it in any case.</remarks>
    public string? Admit(in ProducerBatch batch, in BudgetClient client) =>
        batch.IsTransactional || partition.Producers.Contains(batch.Producer) ? null : AdmitProducer(client);

    private void EvictProducers()
    {
        if (!ShouldEvictProducers)
            return;

        int evicted = partition.Producers.EvictSingleUse();
        _producersAfterEviction = partition.Producers.Count;
        if (evicted == 0)
            return;
        Interlocked.Add(ref _evictedSinceCheckpoint, evicted);
        partition.ProducersRemoved();
    }

    private void CountAborted() => _aborted.Set(partition.Topic, (long)Transactions.AbortedCount * AbortedBytes);

    private int CountCompacted() =>
        partition.IsAttached ? Transactions.CountAbortedBelow(partition.Replica.CompactedBelow) : 0;

    private string? AdmitProducer(in BudgetClient client)
    {
        NewEntries recent = resources.Budgets.NewProducers;
        string? refusal = _producers.Admit(partition.Topic, NewEntries.ProducerBytes, recent.AreFew(client));
        if (refusal is null)
            recent.Count(client);
        return refusal;
    }
}
