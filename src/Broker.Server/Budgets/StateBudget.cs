using System.Text;
using Broker.Server.Configuration;

namespace Broker.Server.Budgets;

internal enum BudgetLevel : byte
{
    Available,

    /// <summary>New entries are refused. Existing ones may grow into a reserve of a quarter of the limit.</summary>
    Full,

    /// <summary>The reserve is used too, so nothing may grow.</summary>
    Exhausted,
}

/// <summary>
/// The estimated memory of one kind of state on this broker. Counting never fails, because a replica must apply what is
/// committed; leaders call <see cref="Admit"/> before they propose. Thread-safe.
/// </summary>
internal sealed class StateBudget(BudgetDefinition definition, long? configured, long heapBytes, StateBudget? total)
{
    /// <summary>A snapshot must fit a peer frame of 64 MiB, and encodes in at most half its estimate.</summary>
    private const long DefaultPartitionLimit = 96L << 20;

    private long _used;
    private long _refusals;
    private int _nearlyFullPartitions;

    /// <summary>The level has risen. Raised under the caller's locks.</summary>
    public event Action? Filled;

    public event Action<string>? Refused;

    public string Name => definition.Name;

    public long Limit { get; } = configured ?? (heapBytes / definition.Denominator * definition.Numerator);

    public long PartitionLimit { get; } = configured is null ? DefaultPartitionLimit : long.MaxValue;

    public long Used => Volatile.Read(ref _used);

    public long Refusals => Volatile.Read(ref _refusals);

    public BudgetLevel LocalLevel => LevelOf(Used, Limit);

    /// <summary>The highest level on other brokers, which may have to store what this one admits.</summary>
    public BudgetLevel PeerLevel { get; set; }

    public bool IsNearlyFull => IsNear(Used, Limit) || Volatile.Read(ref _nearlyFullPartitions) > 0;

    public string Remedy => $"{definition.Remedy}, or raise the memory limit or {definition.Setting.Key}.";

    /// <summary>Covers a string in memory, and is twice its encoded size.</summary>
    public static long SizeOf(string? text) => text is null ? 0 : 2L * Encoding.UTF8.GetByteCount(text);

    public bool HasReached(BudgetLevel level) =>
        LocalLevel >= level || PeerLevel >= level || total?.HasReached(level) == true;

    /// <param name="bytes">Negative to free memory.</param>
    public void Add(long bytes)
    {
        long used = Interlocked.Add(ref _used, bytes);
        total?.Add(bytes);
        if (LevelOf(used, Limit) > LevelOf(used - bytes, Limit))
            Filled?.Invoke();
    }

    /// <summary>Counts a change in the state of one partition.</summary>
    public void Resize(long before, long after)
    {
        Add(after - before);
        if (IsNear(before, PartitionLimit) != IsNear(after, PartitionLimit))
            Interlocked.Add(ref _nearlyFullPartitions, after > before ? 1 : -1);
    }

    /// <summary>Null if the state may grow by that much, and otherwise the message for the client.</summary>
    /// <param name="isExisting">Whether an existing entry grows, which may use the reserve.</param>
    /// <param name="inPartition">What the partition already uses; null if the state is not in a partition.</param>
    /// <param name="used">Replaces <see cref="Used"/>, for a caller that has measured the state itself.</param>
    public string? Admit(long growth, bool isExisting, long? inPartition = null, long? used = null)
    {
        if (growth <= 0)
            return null;

        BudgetLevel refusing = isExisting ? BudgetLevel.Exhausted : BudgetLevel.Full;
        long after = (used ?? Used) + growth;
        if (LevelOf(after - 1, Limit) >= refusing)
            return Refuse($"({Limit} bytes) is full");
        if (inPartition is { } held && LevelOf(held + growth, PartitionLimit) >= refusing)
            return Refuse($"is full in this partition ({PartitionLimit} bytes)");
        return used is null && PeerLevel >= refusing
            ? Refuse("is full on another broker")
            : total?.Admit(after - Used, isExisting);
    }

    /// <summary>Counts admitted state until its operation completes, so that concurrent requests see it.</summary>
    public Task<T> HoldAsync<T>(long growth, Task<T> operation)
    {
        return growth > 0 && !operation.IsCompleted ? AwaitAsync() : operation;

        async Task<T> AwaitAsync()
        {
            Add(growth);
            try
            {
                return await operation;
            }
            finally
            {
                Add(-growth);
            }
        }
    }

    private static bool IsNear(long used, long limit) => used > limit / 5 * 4;

    private static BudgetLevel LevelOf(long used, long limit) =>
        used < limit ? BudgetLevel.Available : used - limit < limit / 4 ? BudgetLevel.Full : BudgetLevel.Exhausted;

    private string Refuse(string state)
    {
        string message = $"The memory budget for {definition.Contents} {state}. {Remedy}";
        Interlocked.Increment(ref _refusals);
        Refused?.Invoke(message);
        return message;
    }
}
