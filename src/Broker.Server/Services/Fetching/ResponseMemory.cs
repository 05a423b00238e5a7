using Broker.Storage;

namespace Broker.Server.Services.Fetching;

/// <summary>
/// The memory for fetched records in flight to all clients. A fetch reads at most a quarter of what is left, so
/// responses shrink as the budget fills. When it is used up, fetches wait.
/// </summary>
internal sealed class ResponseMemory(long capacity)
{
    /// <summary>Reads charge each buffer as they take it, so concurrent fetches cannot overcommit.</summary>
    public MemoryBudget Budget { get; } = new(capacity) { MaxDivisor = HeapPressure.MaxDivisor };

    public long Used => Budget.Used;

    public bool IsLow => Budget.Limit - Used < Budget.Limit / 8;

    /// <summary>How many of the requested bytes a fetch may read now.</summary>
    public int Room(int wanted) => (int)Math.Min(wanted, Math.Max(0, (Budget.Limit - Used) / 4));
}
