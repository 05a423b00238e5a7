using Broker.Metadata;
using Broker.Protocol;
using Broker.Server.Partitions;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.State;

namespace Broker.Server.Queues;

/// <summary>Removes a share-partition's waiting records by a purge or a length limit. Thread-safe.</summary>
internal static class BacklogTrimmer
{
    /// <summary>Completes once the purge is committed.</summary>
    /// <param name="earlier">The last purge. If it is still running, this call is probably its retry.</param>
    public static async Task<ShareStateResult> PurgeAsync(
        SharePartition share, long? before, Task<ShareStateResult>? earlier)
    {
        // Records that arrive later must stay, even if the caller stops waiting.
        long end = share.Store.EndOf(readCommitted: false);
        long purged = earlier is { IsCompleted: false } ? (await earlier).Purged : 0;
        if (before is { } time)
        {
            OffsetOutcome first = await share.Store.Partition!.LookUpAsync(time, share.Term, false);
            if (first.Fault != PartitionFault.None)
                return new(ErrorCode.NotLeaderOrFollower);
            end = first.Offset.Value < 0 ? end : Math.Min(end, first.Offset.Value);
        }

        // A stale config may have another isolation level or start.
        if (!await share.Reader.RefreshConfigAsync())
            return new(ErrorCode.NotLeaderOrFollower);
        if (share.Kind.HoldsDeadLetters)
        {
            // What a watcher finishes is not handled.
            if (share.Describe() is { StartOffset: >= 0, TakesDeadLetters: false })
                return new(ErrorCode.PolicyViolation);
            share.ProvideLetterState();
            await share.Gaps!.FindAsync(share.Store.LogStart);
            purged += LetterService.PurgeGivenUp(share, end);
        }

        if (!share.ProvideState() && !share.Kind.OwnsRecords
            && share.Config.OffsetReset == ShareOffsetReset.Earliest)
            await share.Replace(share.Store.LogStart, onlyIfMissing: true);

        // Transaction markers and aborted records are finished too, but not counted.
        await share.Indexer.CatchUpAsync(null);
        await BacklogCounter.FindGapsAsync(share);
        share.Update(machine =>
        {
            long limit = Math.Min(end, share.Limit);
            purged += machine.Cuts.Purge(limit, BacklogCounter.UnindexedGaps(share, machine, 0, limit));
        });
        long unrouted = await share.DeadLetters.PurgeAsync(end);
        return await share.Flush() && await share.ConfirmLeadershipAsync()
            ? new(ErrorCode.None) { Purged = purged + unrouted }
            : new(ErrorCode.NotLeaderOrFollower);
    }

    /// <summary>Applies <c>broker.backlog.overflow=drop-oldest</c> to the indexed records.</summary>
    public static void DropOverflow(SharePartition share)
    {
        if (!share.DropsOldest)
            return;

        // A declared queue first serves the consumers that have credit. Their fetches schedule another check.
        if (share.Config.IsDeclared && share.HasFetches)
            return;
        long credit = share.Consumers.Credit;
        if (credit > 0)
            share.Indexer.Schedule();
        using (share.Enter(out DeliveryMachine? machine))
        {
            if (credit > 0 && share.Limit - machine?.Cuts.NotWaiting <= credit)
                return;

            if (machine is { Retries.IsPaused: true } || share.ConfirmedRules is not { } rules)
            {
                share.Indexer.Schedule(DeliveryMachine.PauseRetryMs);
                return;
            }

            // The timer replicates the change, and wakes the fetches that wait for a dropped record's group.
            if (rules.DropsBeyondLength is { } length && machine?.Cuts.DropOldest(length + credit, share.Limit) == true)
                share.RefreshSoon();
            if (rules.DropsBeyondBytes is { } bytes && machine?.Config.MaxBytes == bytes
                && machine.Cuts.DropOldestBytes(bytes))
            {
                share.RefreshSoon();
            }
        }
    }

    /// <summary>Applies the limits and expiry that are due, and waits for the resulting dead letters.</summary>
    public static async Task SendDueLettersAsync(SharePartition share, TimeSpan? timeout)
    {
        if (!share.Config.HasDeadLetters)
            return;
        await BacklogCounter.UpdateAsync(share);
        await share.DeadLetters.DrainAsync(timeout);
    }
}
