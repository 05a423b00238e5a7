using Broker.Metadata;
using Broker.Model;
using Broker.Server.Budgets;

namespace Broker.Server.Transactions;

/// <summary>Counts one coordinator's state, and admits the requests that add to it. Under its lock.</summary>
internal sealed class TransactionBudget(StateBudgets budgets)
{
    private readonly BudgetAccount _ids = new(budgets.TransactionalIds);
    private readonly BudgetAccount _open = new(budgets.OpenTransactions);

    // Single-use ids whose producer the budget would have refused. A second transaction would make it permanent.
    private readonly HashSet<string> _overBudget = new(StringComparer.Ordinal);

    /// <summary>Includes the timer of an open transaction, so a follower that takes over needs no more.</summary>
    public static long SizeOf(string id) => 384 + (2 * StateBudget.SizeOf(id));

    public static long SizeOf(TopicPartition partition) => 96 + StateBudget.SizeOf(partition.Topic);

    public void Count(string id, long idBytes, long partitionBytes)
    {
        if (idBytes == 0 && partitionBytes == 0)
            return;
        if (idBytes < 0)
            _overBudget.Remove(id);
        string owner = FairShare.OwnerOf(id);
        _ids.Add(owner, idBytes);
        _open.Add(owner, partitionBytes);
    }

    public void Close()
    {
        _ids.Close();
        _open.Close();
    }

    /// <summary>Whether the id's owner has space for it. Does not count a refusal.</summary>
    public bool AllowsId(string id) => _ids.Allows(FairShare.OwnerOf(id), SizeOf(id), isExisting: false);

    /// <summary>Starts the write of an id that does not exist yet; null if the budget refuses it.</summary>
    public Task<T>? AddId<T>(string id, BudgetClient client, Func<Task<T>> write)
    {
        (string owner, long growth) = (FairShare.OwnerOf(id), SizeOf(id));
        if (_ids.Admit(owner, growth, isExisting: false, budgets.NewTransactionalIds.ShareOf(id, client)) is not null)
            return null;

        budgets.NewTransactionalIds.Count(id, client);
        return budgets.TransactionalIds.HoldAsync(owner, growth, write());
    }

    /// <summary>Starts to add partitions to a transaction; null if a budget refuses them.</summary>
    /// <param name="isSingleUse">
    /// Partitions evict its producer, so the budget for open transactions limits it until a second transaction.
    /// </param>
    public Task<T>? AddPartitions<T>(
        TransactionState? state, bool isSingleUse, IEnumerable<TopicPartition> partitions, Func<Task<T>> add)
    {
        if (state is null)
            return add();

        // Markers cannot be refused, and those of an id's first transaction add its producer to every partition.
        TopicPartition[] added = [.. partitions.Where(partition => !state.Partitions.Contains(partition))];
        (string owner, long growth) = (FairShare.OwnerOf(state.Id), added.Sum(SizeOf));
        bool isFirst = state.Number < 0;
        bool isSecond = state.Status is not (TransactionStatus.Empty or TransactionStatus.Ongoing);
        if (isFirst && isSingleUse && !Array.TrueForAll(added, HasSpaceForProducer))
            _overBudget.Add(state.Id);
        bool addsProducer = isSingleUse ? isSecond && _overBudget.Contains(state.Id) : isFirst;
        return _open.Admit(owner, growth, !isFirst) is null
            && (!addsProducer || AdmitsProducer(state.Id, [.. partitions]))
            ? budgets.OpenTransactions.HoldAsync(owner, growth, add())
            : null;
    }

    private bool HasSpaceForProducer(TopicPartition partition) => InternalTopics.IsInternal(partition.Topic)
        || budgets.Producers.Allows(partition.Topic, NewEntries.ProducerBytes, isExisting: false);

    private bool AdmitsProducer(string id, TopicPartition[] partitions)
    {
        var client = new BudgetClient(id);
        bool areFew = budgets.NewProducers.AreFew(client);
        foreach ((string topic, int count) in partitions.CountBy(partition => partition.Topic))
        {
            // All applications share the offsets topic, and the budget of ids limits its producers.
            if (!InternalTopics.IsInternal(topic)
                && budgets.Producers.Admit(topic, (long)count * NewEntries.ProducerBytes, areFew) is not null)
            {
                return false;
            }
        }

        Array.ForEach(partitions, _ => budgets.NewProducers.Count(client));
        return true;
    }
}
