using Broker.Server.Budgets;
using Broker.Server.Partitions.Producers;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Partitions;

/// <summary>Counts a replica's producers and aborted transactions, and admits new ones. On the group's loop.</summary>
internal sealed class PartitionBudget(ProducerTable producers, TransactionIndex transactions, StateBudgets budgets)
{
    internal const int ProducerBytes = 320;
    internal const int AbortedBytes = 64;

    /// <summary>A partition may always index this many, so that other partitions cannot block it.</summary>
    internal const int GuaranteedAborted = 64;

    private readonly BudgetAccount _producers = new(budgets.Producers);
    private readonly BudgetAccount _aborted = new(budgets.AbortedTransactions);

    public bool HasProducers => _producers.Bytes > 0;

    public void Recount()
    {
        _producers.Set((long)producers.Count * ProducerBytes);
        _aborted.Set((long)transactions.AbortedCount * AbortedBytes);
    }

    public void Close()
    {
        _producers.Close();
        _aborted.Close();
    }

    /// <summary>Null if the batch may be appended, and otherwise the reason.</summary>
    public string? Admit(in ProducerBatch batch)
    {
        // The coordinator has admitted a transactional producer, and its marker will add it here in any case.
        if (!batch.IsTransactional)
            return producers.Contains(batch.Producer) ? null : _producers.Admit(ProducerBytes, isExisting: false);

        // An abort cannot be refused, so the transaction that it would end is.
        return transactions.AbortedCount < GuaranteedAborted || producers.IsInTransaction(batch.Producer)
            ? null
            : _aborted.Admit(AbortedBytes, producers.Contains(batch.Producer));
    }
}
