using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Recovery;
using Broker.Storage;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Restoring;

/// <summary>Decides whether a restore that runs before every start of a broker has anything to do.</summary>
internal static class RestoreNeed
{
    /// <summary>
    /// Returns why the broker can start as it is; null if it needs the restore. If it has waited in vain for an owner,
    /// it also returns that owner's claim, for <see cref="RestoreRequest.LostOwner"/>.
    /// </summary>
    /// <param name="store">The new cluster's own. It is contacted only for an unused data directory.</param>
    public static async Task<(string? Why, StoreClaim? LostOwner)> WhyNotAsync(
        BrokerOptions options, BrokerEnvironment environment, IObjectStore store, Action<TimeSpan>? waiting,
        CancellationToken cancellation)
    {
        string root = Path.GetFullPath(options.DataDirectory);
        if (new RecoveryFiles(environment.Files, root).Exists(RecoveryFiles.Restoring))
            return default;
        if (environment.Files.FileExists(Path.Combine(root, "meta.json")))
        {
            using var directory = DataDirectory.Open(environment.Files, root, options.Id, environment.Random);
            if (!directory.Cluster.IsEmpty)
                return ($"{root} belongs to cluster {directory.Cluster}", null);
        }

        if (await StoreOwnership.ReadAfterLossAsync(store, long.MaxValue, cancellation)
                is not { IsTransfer: false } owner
            || await new RestoreLog(store).FindAsync(owner.Cluster, cancellation) is null)
        {
            return default;
        }

        return await OwnerWatch.WatchAsync(store, owner, environment.Time, waiting, cancellation) switch
        {
            OwnerState.Running =>
                ($"the restored cluster {owner.Cluster} is running, and this broker gets its replicas from it", null),
            OwnerState.Lost => (null, owner),
            _ => default,
        };
    }
}
