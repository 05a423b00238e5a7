using Broker.Server.Budgets;

namespace Broker.Server.Queues.State;

/// <summary>
/// Divides three quarters of a broker's share state budget among what its leaders can do without: their indexes, and
/// locks beyond the usual number. Each may hold only as much as is still free, so the first takes at most half, and
/// none takes the last. All sizes are entries. Thread-safe.
/// </summary>
internal sealed class LeaderMemory(StateBudget budget)
{
    private long _used;

    private long Free => (budget.Limit / ShareBudget.EntryBytes * 3 / 4) - Volatile.Read(ref _used);

    public void Add(long entries)
    {
        if (entries != 0)
            Interlocked.Add(ref _used, entries);
    }

    /// <summary>The size to which an index or a number of locks may grow from its current one.</summary>
    public long LimitFor(long current) => Math.Max(0, (Free + current) / 2);
}
