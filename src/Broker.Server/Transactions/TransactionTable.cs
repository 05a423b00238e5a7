using Broker.Server.Transactions.Log;

namespace Broker.Server.Transactions;

/// <summary>
/// The state of one __transaction_state partition: the latest record of each transactional id. Not thread-safe.
/// </summary>
/// <param name="resized">Gets an id, and the changes in its size and in that of its partitions.</param>
internal sealed class TransactionTable(Action<string, long, long> resized)
{
    private readonly SortedDictionary<string, TransactionState> _states = new(StringComparer.Ordinal);

    /// <summary>Sorted by id.</summary>
    public IReadOnlyCollection<TransactionState> All => _states.Values;

    public long IdBytes { get; private set; }

    public long PartitionBytes { get; private set; }

    public TransactionState? Find(string id) => _states.GetValueOrDefault(id);

    public void Apply(TransactionRecord record)
    {
        (long idBytes, long partitionBytes) = (IdBytes, PartitionBytes);
        Count(Find(record.Id), -1);
        Count(record.State, 1);
        resized(record.Id, IdBytes - idBytes, PartitionBytes - partitionBytes);
        if (record.State is { } state)
            _states[record.Id] = state;
        else
            _states.Remove(record.Id);
    }

    public void Clear()
    {
        foreach (string id in _states.Keys.ToArray())
            Apply(new TransactionRecord(id, null));
    }

    private void Count(TransactionState? state, int sign)
    {
        if (state is null)
            return;
        IdBytes += sign * TransactionBudget.SizeOf(state.Id);
        PartitionBytes += sign * state.Partitions.Sum(TransactionBudget.SizeOf);
        PartitionBytes += sign * (state.Prior?.Partitions.Sum(TransactionBudget.SizeOf) ?? 0);
    }
}
