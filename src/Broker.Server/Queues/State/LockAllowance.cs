using Broker.Metadata;

namespace Broker.Server.Queues.State;

/// <summary>Divides a share-partition's locks and ready records among its members. Not thread-safe.</summary>
internal sealed class LockAllowance(LockTable locks, ReadySet ready)
{
    /// <summary>A member without locks gets this many, even if others have taken all that memory allows.</summary>
    private const int GuaranteedLocks = 8;

    public QueueRules Config { get; set; } = new();

    /// <summary>With <see cref="QueueRules.LocksByMemory"/>, the locks allowed beyond the usual number.</summary>
    public long MaxExtra { get; set; }

    /// <summary>The locks beyond the usual number. Each may become a run, so it counts as an entry.</summary>
    public int Extra => Config.LocksByMemory ? (int)Math.Max(0, locks.Runs.Length - Config.MaxRecordLocks) : 0;

    /// <summary>Whether any member could lock another record.</summary>
    public bool HasFree => Config.LocksByMemory || Free > 0;

    private long Total => Config.MaxRecordLocks + (Config.LocksByMemory ? MaxExtra : 0);

    private long Free => Total - locks.Runs.Length;

    /// <summary>How many records a fetch may lock, and how many members hold or want some.</summary>
    /// <param name="wanted">The most that the fetch could use.</param>
    /// <param name="fetching">The members with a fetch in progress for the same selector, including this one.</param>
    /// <param name="limit">The end of the readable log.</param>
    public (int Records, int Members, bool HasRivals) For(
        Acquisition fetch, int maxRecords, long wanted, List<string> fetching, long limit)
    {
        (long own, long ceiling) = (locks.HeldBy(fetch.Member), Math.Min(Free, wanted));
        int rivals = 0, members = locks.Holders;
        foreach (string member in fetching)
        {
            rivals += member == fetch.Member ? 0 : 1;
            members += locks.HeldBy(member) == 0 ? 1 : 0;
        }

        if (rivals > 0)
        {
            // A member that still holds half its share waits, or prefetching would decay into many tiny fetches.
            long share = Math.Max(1, Total / members);
            ceiling = own > share / 2 && share - own < maxRecords ? 0 : Math.Min(ceiling, share - own);
        }

        // Locks that never expire could starve a later member forever, so many of the free ones are left unused.
        if (fetch.NeverExpires)
            ceiling = Math.Min(ceiling, Math.Max(1, (Free + own) / (members == 1 ? 2 : 4)) - own);
        if (Config.LocksByMemory && own == 0)
            ceiling = Math.Max(ceiling, Math.Min(wanted, GuaranteedLocks));
        if (rivals > 0)
            ceiling = Math.Min(ceiling, (CountReady(limit, ceiling * (rivals + 1)) + rivals) / (rivals + 1));
        bool isWaiting = fetch.NeverExpires && locks.HasUnclaimed(fetch.Member);
        return (isWaiting ? 0 : (int)Math.Clamp(ceiling, 0, int.MaxValue), members, rivals > 0);
    }

    private long CountReady(long limit, long enough)
    {
        long count = 0;
        foreach (OffsetRun<bool> run in ready.Runs.Within(0, limit))
        {
            if ((count += run.Length) >= enough)
                break;
        }

        return count;
    }
}
