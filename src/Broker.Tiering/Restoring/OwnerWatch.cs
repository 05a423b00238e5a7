using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Restoring;

internal enum OwnerState
{
    Lost,
    Running,

    /// <summary>The prefix has another owner by now.</summary>
    Replaced,
}

/// <summary>Finds out whether the owner of a prefix still runs. It uses only this host's monotonic clock.</summary>
internal static class OwnerWatch
{
    /// <summary>A running cluster renews its claim at least twice in this time.</summary>
    public static readonly TimeSpan Silence = 3 * StoreOwnership.RenewInterval;

    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(2);

    /// <summary>Waits until the owner writes a claim or a point, for at most <see cref="Silence"/>.</summary>
    /// <param name="waiting">Gets the time that is left, before each pause.</param>
    public static async Task<OwnerState> WatchAsync(
        IObjectStore store,
        StoreClaim owner,
        TimeProvider time,
        Action<TimeSpan>? waiting,
        CancellationToken cancellation)
    {
        var archive = new BackupArchive(store);
        long point = await archive.LatestNumberAsync(cancellation);
        long begun = time.GetTimestamp();
        while (true)
        {
            TimeSpan left = Silence - time.GetElapsedTime(begun);
            bool hasWritten = await archive.LatestNumberAsync(cancellation) > point;
            StoreClaim? claim = await StoreOwnership.ReadAfterLossAsync(store, owner.Generation, cancellation);
            if (claim is null || claim.Cluster != owner.Cluster)
                return OwnerState.Replaced;
            if (hasWritten || claim.Generation != owner.Generation)
                return OwnerState.Running;
            if (left <= TimeSpan.Zero)
                return OwnerState.Lost;

            waiting?.Invoke(left);
            await Task.Delay(Poll, time, cancellation);
        }
    }
}
