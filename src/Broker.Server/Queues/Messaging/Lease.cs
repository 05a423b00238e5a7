using Broker.Server.Budgets;
using Broker.Storage;

namespace Broker.Server.Queues.Messaging;

/// <summary>The part of a budget that one owner holds. Not thread-safe.</summary>
internal sealed class Lease(MemoryBudget budget)
{
    private Lease? _whole;

    public long Bytes { get; private set; }

    public long BudgetCapacity => budget.Capacity;

    public bool IsBudgetFull => budget.IsFull;

    /// <summary>The bytes that it can add before the whole lease is larger than the budget's free part.</summary>
    public long FairGrowth => Math.Max(0, budget.Limit - budget.Used - (_whole ?? this).Bytes) / 2;

    /// <summary>A lease that counts as a part of this one.</summary>
    public Lease NewPart() => new(budget) { _whole = this };

    /// <summary>Counts memory that is already in use. 0 ends the lease.</summary>
    public void Set(long bytes)
    {
        if (_whole is not null)
            _whole.Add(bytes - Bytes);
        else if (bytes != Bytes)
            budget.Reserve(bytes - Bytes);
        Bytes = bytes;
    }

    public void Add(long bytes) => Set(Bytes + bytes);

    /// <summary>False if the budget is full, and the whole lease has used its share.</summary>
    public bool TryTake(long bytes)
    {
        if (!FairShare.Allows(budget.Limit, budget.Used, (_whole ?? this).Bytes, bytes, isExisting: false))
            return false;
        Add(bytes);
        return true;
    }
}
