using Broker.Model;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Objects;
using Broker.Tiering.Verifying;

namespace Broker.Tiering.Uploads;

/// <summary>
/// In a copy of a cluster, copies the objects of one led partition that are only in the original's prefix. The keys
/// stay the same, so no manifest changes, and a new leader skips what it finds. One caller at a time.
/// </summary>
internal sealed class OriginCopy(PartitionId id, Partition partition, UploadResources shared)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMinutes(5);

    private readonly RetriedTask _task = shared.NewTask(id, "copying objects from the original cluster");
    private volatile bool _isDone;
    private volatile string? _loss;

    public Task Running => _task.Running;

    /// <summary>Whether the partition may still need the origin.</summary>
    public bool IsDependent => shared.Origin is not null && !_isDone;

    public string? Problem => _task.Error ?? _loss;

    public void Tick(CancellationToken cancellation)
    {
        if (IsDependent && _task.IsReady(RetryPause))
            _task.Start(RunAsync, cancellation);
    }

    private async Task RunAsync(CancellationToken cancellation)
    {
        RemoteManifest manifest = partition.Remote.Manifest ?? new();
        string? loss = null;

        // The objects outside the pages come first, because the original merges only those.
        foreach (var entries in manifest.Entries.GroupBy(entry => entry.IsPage).Reverse())
        {
            var own = new ListingCursor(shared.OwnStore, RemoteKeys.PrefixOf(id));
            await foreach (RemoteEntry entry in
                shared.Pages.WalkAsync(id, [.. entries], each => each.Next > manifest.Start, cancellation))
            {
                if (await IsOwnAsync(own, entry, cancellation))
                    continue;
                if (!shared.CopiesOrigin)
                {
                    _loss = "remote.log.origin.copy.enable is not set to true";
                    return;
                }

                loss = await TryCopyAsync(entry, cancellation) ?? loss;
            }
        }

        (_loss, _isDone) = (loss, loss is null);
    }

    // A page comes before its objects in the manifest, but not in the listing.
    private async Task<bool> IsOwnAsync(ListingCursor own, RemoteEntry entry, CancellationToken cancellation) =>
        (!entry.IsPage && await own.FindAsync(RemoteKeys.Of(id, entry), cancellation) is not null)
        || (await shared.OwnStore.HeadAsync(RemoteKeys.Of(id, entry), cancellation)).IsOk;

    /// <summary>Returns the error if the origin has lost the object.</summary>
    private async Task<string?> TryCopyAsync(RemoteEntry entry, CancellationToken cancellation)
    {
        try
        {
            string name = shared.Cluster.Image.FindTopic(id.Topic)?.Name ?? "";
            await shared.Uploader.MarkAsync(id.Topic, name, cancellation);
            await shared.Uploader.CopyAsync(id, entry, cancellation);
            return null;
        }
        catch (IOException failure) when (NeededObject.IsLoss(failure))
        {
            return failure.Message;
        }
    }
}
