namespace Broker.Server.Budgets;

/// <summary>The part of a budget that one replica uses. Thread-safe.</summary>
internal sealed class BudgetAccount(StateBudget budget)
{
    private const long Closed = -1;

    private long _bytes;

    public long Bytes => Math.Max(0, Volatile.Read(ref _bytes));

    /// <inheritdoc cref="StateBudget.Admit"/>
    public string? Admit(long growth, bool isExisting) => budget.Admit(growth, isExisting, Bytes);

    public void Set(long bytes)
    {
        while (Volatile.Read(ref _bytes) is var before && before != bytes && before != Closed)
        {
            if (Interlocked.CompareExchange(ref _bytes, bytes, before) != before)
                continue;
            budget.Resize(before, Math.Max(0, bytes));
            return;
        }
    }

    /// <summary>Frees everything, and ignores later changes by the stopping replica.</summary>
    public void Close() => Set(Closed);
}
