using Broker.Server.Configuration;
using Broker.Server.Queues.State;

namespace Broker.Server.Queues;

/// <summary>Removes a share-partition's waiting records by a purge or a length limit. Thread-safe.</summary>
internal static class BacklogTrimmer
{
    /// <summary>Returns the number of jobs once the purge is committed, or null if the leadership ends.</summary>
    public static async Task<long?> PurgeAsync(SharePartition share)
    {
        // A stale config may have another isolation level or start.
        if (!await share.Reader.RefreshConfigAsync())
            return null;
        share.ProvideLetterState();
        if (!share.ProvideState() && !share.IsQueue && share.Config.OffsetReset == ShareOffsetReset.Earliest)
            await share.Replace(share.Partition.Replica.LogStart.Value, onlyIfMissing: true);

        // The index tells jobs from transaction markers and aborted records.
        long purged = 0;
        await share.Indexer.CatchUpAsync(null);
        await share.Reader.FindOldestAsync();
        share.Update(machine => purged = machine.Purge(share.Limit));
        return await share.Flush() && await share.ConfirmLeadershipAsync() ? purged : null;
    }

    /// <summary>Applies <c>broker.backlog.overflow=drop-oldest</c> to the indexed records.</summary>
    public static void DropOverflow(SharePartition share)
    {
        // A stale config may lack the dead-letter topic.
        if (!share.DropsOldest || (share.MayHaveStaleConfig && share.Config.DeadLetterTopic is null))
            return;
        using (share.Enter(out DeliveryMachine? machine))
        {
            // The timer replicates the change, and wakes the fetches that wait for a dropped record's group.
            if (machine?.DropOldest(share.Partition.Settings.MaxBacklogRecords, share.Limit) == true)
                share.RefreshSoon();
        }
    }
}
