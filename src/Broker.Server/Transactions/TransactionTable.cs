using Broker.Server.Transactions.Log;

namespace Broker.Server.Transactions;

/// <summary>
/// What the records of one partition of __transaction_state come to: the last one of each transactional id. No locks.
/// </summary>
internal sealed class TransactionTable
{
    private readonly SortedDictionary<string, TransactionState> _states = new(StringComparer.Ordinal);

    /// <summary>In the order of their ids.</summary>
    public IReadOnlyCollection<TransactionState> All => _states.Values;

    public long IdBytes { get; private set; }

    public long PartitionBytes { get; private set; }

    public TransactionState? Find(string id) => _states.GetValueOrDefault(id);

    public void Apply(TransactionRecord record)
    {
        Count(Find(record.Id), -1);
        Count(record.State, 1);
        if (record.State is { } state)
            _states[record.Id] = state;
        else
            _states.Remove(record.Id);
    }

    public void Clear()
    {
        _states.Clear();
        IdBytes = PartitionBytes = 0;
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
