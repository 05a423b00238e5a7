using Broker.Storage;

namespace Broker.Amqp.Connections;

/// <summary>The part of a budget that one owner holds. Not thread-safe.</summary>
internal sealed class Lease(MemoryBudget budget)
{
    public long Bytes { get; private set; }

    public bool IsBudgetFull => budget.Used >= budget.Capacity;

    /// <summary>Counts memory that is already in use. 0 ends the lease.</summary>
    public void Set(long bytes)
    {
        if (bytes != Bytes)
            budget.Reserve(bytes - Bytes);
        Bytes = bytes;
    }

    public void Add(long bytes) => Set(Bytes + bytes);

    /// <exception cref="AmqpFault">The budget is full.</exception>
    public void Take(long bytes) => Bytes += budget.TryReserve(bytes) ? bytes : throw AmqpFault.OutOfMemory();
}
