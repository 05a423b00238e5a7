using Broker.Model;
using Broker.Storage;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Sites;

/// <summary>Makes a retired data directory a standby's. Failures are <see cref="IOException"/>s.</summary>
internal sealed class SiteRejoin(IObjectStore store, SiteDirectory directory, TimeProvider time)
{
    /// <summary>A running broker closes its logs within this time.</summary>
    private static readonly TimeSpan LockTimeout = TimeSpan.FromSeconds(60);

    private readonly SiteLog _log = new(store);

    /// <summary>Gets what the operation waits for, once.</summary>
    public Action<string>? Waiting { get; init; }

    /// <summary>Changes nothing. Null if there is nothing to erase; see <see cref="EraseAsync"/>.</summary>
    public async Task<Comparison?> CheckAsync(CancellationToken cancellation) =>
        await FindEndAsync(directory.PeekState(), cancellation) is null ? null : await CompareAsync(cancellation);

    /// <param name="acceptsLoss">Also erases records that are not in the backup.</param>
    /// <returns>False if the directory belongs to no cluster, or to one whose switch can still be undone.</returns>
    public async Task<bool> EraseAsync(bool acceptsLoss, CancellationToken cancellation)
    {
        (long began, bool isReported) = (time.GetTimestamp(), false);
        while (true)
        {
            var state = directory.PeekState();
            if (await FindEndAsync(state, cancellation) is not { } latest)
                return false;

            // During a slow store request, a running broker may have given the directory to another cluster.
            if (directory.PeekState() != state)
                continue;
            if (!state.IsRetired)
                directory.Retire(latest);

            // With the lock, no broker adds a record between the comparison and the erasure.
            using (DataDirectory? locked = directory.TryLockRetired())
            {
                if (locked is not null)
                {
                    if (!acceptsLoss && await CompareAsync(cancellation) is { HasFoundAll: false } found)
                        throw new BackupException($"{directory.Root} {found.Summary}. {found.Remedy}.");
                    directory.Erase(locked);
                    return true;
                }
            }

            // A running broker holds the lock while it closes its logs, or erases them itself.
            if (time.GetElapsedTime(began) > LockTimeout)
            {
                throw new DataDirectoryException(
                    $"Data directory {directory.Root} is still in use by its broker. Stop that broker, and repeat "
                    + "this command.");
            }

            if (!isReported)
                Waiting?.Invoke($"the broker to release {directory.Root}");
            isReported = true;
            await Task.Delay(SiteLog.FastPollInterval, time, cancellation);
        }
    }

    /// <summary>A record under which the directory has retired for good; null if it is needed, or empty.</summary>
    private async Task<SiteRecord?> FindEndAsync(
        (bool IsRetired, long? RetiredBy, ClusterId Cluster) state, CancellationToken cancellation)
    {
        (SiteRecord? latest, bool isExact) = await _log.LatestAfterLossAsync(cancellation);
        if (latest is not null && isExact && directory.IsNeededBy(latest))
            return null;
        if (state.IsRetired)
            return latest ?? directory.RetiredBy;
        if (state.Cluster.IsEmpty)
            return null;
        return await _log.FindEndAsync(state.Cluster, cancellation, skipsUnreadable: true) is null
            ? throw new BackupException($"{directory.Root} belongs to cluster {state.Cluster}, which has not retired.")
            : latest;
    }

    private async Task<Comparison> CompareAsync(CancellationToken cancellation)
    {
        ClusterId cluster = directory.PeekCluster();
        var empty = new Comparison(cluster, directory.Broker);
        try
        {
            if (cluster.IsEmpty || directory.IsErasing || await _log.HasNeverServedAsync(cluster, cancellation))
                return empty;

            var logs = new RetiredLogs(_log, directory, cluster);
            Takeover? end = await _log.FindEndAsync(cluster, cancellation, skipsUnreadable: true);
            Comparison found = await logs.CompareAsync(end, cancellation);
            if (!found.HasFoundAll)
                return found;

            // Until a later cluster has written a complete point, the records are only in the promoted one.
            BackupPoint promoted = await _log.ReadPointAsync(end!, cancellation);
            var archive = new BackupArchive(store);
            BackupPoint? latest = await archive.FindDeliveredAsync(cancellation);
            if (latest is { IsComplete: false })
                latest = latest.LastComplete is { } number ? await archive.FindPointAsync(number, cancellation) : null;
            bool isLater = latest?.Number > promoted.Number && latest.Cluster.Root() != cluster.Root();
            return found with
            {
                Doubt = await logs.FindMissingObjectAsync(isLater ? latest! : promoted, cancellation) ?? "",
            };
        }
        catch (IOException failure)
        {
            return empty with { Doubt = failure.Message.TrimEnd('.') };
        }
    }
}
