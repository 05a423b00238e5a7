using Broker.Server.Queues.State;

namespace Broker.Server.Queues;

/// <summary>
/// Counts a share-partition's jobs on its leader, for every protocol, tool, metric and limit. Transaction markers and
/// aborted records take offsets but are no jobs. The index knows those that it has passed, and <see cref="LogGaps"/>
/// the others. The methods that take a machine need the share-partition's lock.
/// </summary>
internal static class BacklogCounter
{
    /// <summary>A description waits this long for <see cref="UpdateAsync"/>, and then reports an upper bound.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    /// <param name="start">The first unfinished offset.</param>
    public static JobCounts Count(SharePartition share, DeliveryMachine? machine, long start)
    {
        long limit = Math.Max(start, share.Limit), end = Math.Max(limit, share.Store.EndOf(readCommitted: false));

        // An open transaction holds its own records and all later ones. They count, since it may commit.
        long held = end - limit - UnindexedGaps(share, machine, limit, end);
        long ready = limit - (machine?.Cuts.NotWaiting ?? start) - UnindexedGaps(share, machine, start, limit);
        return machine is null
            ? new(ready, held, 0)
            : new(Math.Max(0, ready), held + machine.InFlight + machine.Ledger.Held, machine.DeadLetters.Length);
    }

    /// <summary>For the length limit: the offsets from 0 on that neither wait for a consumer nor may do so.</summary>
    public static long NotWaiting(SharePartition share, DeliveryMachine? machine) =>
        (machine?.Cuts.NotWaiting ?? share.Store.LogStart)
        + UnindexedGaps(share, machine, machine?.Ledger.Start ?? share.Store.LogStart, long.MaxValue);

    /// <summary>The unfinished offsets of a range that have no job, except those that the index counts.</summary>
    public static long UnindexedGaps(SharePartition share, DeliveryMachine? machine, long first, long end)
    {
        if (share.Gaps is not { IsEmpty: false } gaps)
            return 0;
        (first, bool readCommitted) = (Math.Max(first, machine?.Index?.End ?? 0), share.Config.ReadCommitted);
        long count = gaps.CountIn(first, end, readCommitted);
        if (count == 0 || machine is null)
            return count;

        count = 0;
        foreach (OffsetRun<RecordState> run in machine.Ledger.Unfinished(first, end))
            count += run.Value == default ? gaps.CountIn(run.First, run.End, readCommitted) : 0;
        return count;
    }

    /// <summary>The ready jobs after an update, and their size if the queue limits it.</summary>
    public static async ValueTask<(long Records, long Bytes)> CountReadyAsync(SharePartition share)
    {
        await UpdateAsync(share);
        using (share.Enter(out DeliveryMachine? machine))
        {
            return machine is null || share.Start is not { } start
                ? default
                : (Count(share, machine, start).Ready, machine.Cuts.WaitingBytes());
        }
    }

    /// <summary>Makes the next count exact: applies the deduplication, expiry and limits that are due.</summary>
    public static async Task UpdateAsync(SharePartition share)
    {
        if (!share.ProvideState())
            return;
        await share.Indexer.CatchUpAsync(null);
        await share.Indexer.SweepAsync();
        BacklogTrimmer.DropOverflow(share);
        await FindGapsAsync(share);
    }

    /// <summary>Finds the gaps after the index, and finishes those before the next job.</summary>
    public static async Task FindGapsAsync(SharePartition share)
    {
        if (share.Gaps is not { } gaps)
            return;
        long? from;
        using (share.Enter(out DeliveryMachine? machine))
            from = machine?.Index?.End ?? machine?.Ledger.Start;
        if (from is null)
            return;

        await gaps.FindAsync(from.Value);
        using (share.Enter(out DeliveryMachine? machine))
        {
            // A stale config may have another isolation level.
            if (!share.MayHaveStaleConfig && machine is not null && machine.TryFindReady(0, share.Limit, out var next)
                && Math.Min(share.Limit, gaps.Skip(next.First, share.Config.ReadCommitted)) is var end
                && end > next.First)
            {
                machine.Skip(next.First, end);
                share.RefreshSoon();
            }
        }
    }
}

/// <param name="Ready">They wait for a consumer, or for a delay or backoff to end.</param>
/// <param name="InFlight">A consumer or a transaction holds them.</param>
internal readonly record struct JobCounts(long Ready, long InFlight, long PendingDeadLetters)
{
    public long Backlog => Ready + InFlight + PendingDeadLetters;
}
