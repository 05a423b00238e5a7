using Broker.Model;
using Broker.Server.Budgets;

namespace Broker.Server.Transactions;

/// <summary>Counts one coordinator's state, and admits the requests that add to it. Under its lock.</summary>
internal sealed class TransactionBudget(TransactionTable table, StateBudgets budgets)
{
    private readonly BudgetAccount _ids = new(budgets.TransactionalIds);
    private readonly BudgetAccount _open = new(budgets.OpenTransactions);

    /// <summary>Includes the timer of an open transaction, so a follower that takes over needs no more.</summary>
    public static long SizeOf(string id) => 384 + (2 * StateBudget.SizeOf(id));

    public static long SizeOf(TopicPartition partition) => 96 + StateBudget.SizeOf(partition.Topic);

    public void Recount()
    {
        _ids.Set(table.IdBytes);
        _open.Set(table.PartitionBytes);
    }

    public void Close()
    {
        _ids.Close();
        _open.Close();
    }

    public bool AdmitsId(string id, out long growth)
    {
        growth = table.Find(id) is null ? SizeOf(id) : 0;
        return _ids.Admit(growth, isExisting: false) is null;
    }

    public bool AdmitsPartitions(string id, IEnumerable<TopicPartition> partitions, out long growth)
    {
        growth = 0;
        if (table.Find(id) is not { } state)
            return true;

        // Markers cannot be refused, and those of an id's first transaction add its producer to every partition.
        growth = partitions.Where(partition => !state.Partitions.Contains(partition)).Sum(SizeOf);
        bool isFirst = state.Number < 0;
        return (_open.Admit(growth, !isFirst) ?? budgets.Producers.Admit(isFirst ? growth : 0, false)) is null;
    }
}
