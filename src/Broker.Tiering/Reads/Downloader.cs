using Broker.Server.Partitions;
using Broker.Server.Partitions.Reading;
using Broker.Server.Partitions.Remote;
using Broker.Storage;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Reads;

/// <summary>Runs a download, verifies it, and distinguishes a lost object from an outage. Thread-safe.</summary>
internal sealed class Downloader(IObjectStore store, CorruptObjects corrupt)
{
    /// <summary>A follower cannot confirm its manifest, and reports an object as missing after this long.</summary>
    private static readonly TimeSpan MissingGrace = TimeSpan.FromSeconds(30);

    private readonly ManifestPages _pages = new(store);
    private long _bytes;
    private long _failures;

    /// <summary>Applies to records only, so that it does not delay the lookup of an offset in an index.</summary>
    public TransferRate? Rate { private get; init; }

    public long Bytes => Volatile.Read(ref _bytes);

    public long Failures => Volatile.Read(ref _failures);

    /// <summary>Never throws. A chunk is a <see cref="SharedBuffer"/> that the caller owns.</summary>
    /// <param name="failingFor">How long ago the first of the earlier attempts failed.</param>
    public async Task<Downloaded> RunAsync(Download download, TimeSpan failingFor, CancellationToken stop)
    {
        (IRemoteLog log, RemoteEntry entry, int position) = download.Key;
        string key = RemoteKeys.Of(log.Id, entry);
        RemoteOutcome fault;
        try
        {
            object value;
            if (position >= 0)
                value = await ReadChunkAsync(download, key, stop);
            else if (entry.IsPage)
                value = await _pages.ReadAsync(log.Id, entry, stop);
            else
                value = await ObjectIndex.ReadAsync(store, log.Id, entry, stop);
            Interlocked.Add(ref _bytes, download.Length);
            corrupt.Clear(download.Key);
            return new Downloaded(value, default);
        }
        catch (CorruptObjectException failure)
        {
            fault = new RemoteOutcome(PartitionFault.RemoteCorrupt, failure.Message);
        }
        catch (StoreException missing) when (missing.Status == StoreStatus.NotFound)
        {
            // With a stale manifest, the object may just have been merged or have expired.
            bool isLost = failingFor >= MissingGrace || await IsCurrentAsync(log, stop);
            fault = new RemoteOutcome(
                isLost ? PartitionFault.RemoteCorrupt : PartitionFault.RemoteUnavailable,
                $"The remote object {key} is missing.");
        }
        catch (Exception failure)
        {
            // The store logs the details, which clients should not see.
            string cause = failure is StoreException known ? known.Status.ToString() : failure.GetType().Name;
            fault = RemoteOutcome.Unavailable($"The remote object {key} cannot be downloaded now ({cause}).");
        }

        Interlocked.Increment(ref _failures);
        return new Downloaded(null, fault);
    }

    private static async Task<bool> IsCurrentAsync(IRemoteLog log, CancellationToken stop)
    {
        try
        {
            return await log.ConfirmManifestAsync(stop);
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private async Task<SharedBuffer> ReadChunkAsync(Download chunk, string key, CancellationToken stop)
    {
        if (Rate is not null)
            await Rate.WaitAsync(chunk.Length, stop);
        int start = chunk.Key.Position;
        SharedBuffer bytes = (await store.GetPooledAsync(key, start, chunk.Length, stop)).OrThrow();
        if (bytes.Length != chunk.Length)
            throw new CorruptObjectException(key, $"it ends before byte {start + chunk.Length}");
        foreach (ObjectBlock block in chunk.Blocks.Span)
        {
            if (!block.Matches(bytes.Span.Slice(block.Position - start, block.Length)))
                throw new CorruptObjectException(key, $"the block at byte {block.Position} fails its checksum");
        }

        return bytes;
    }
}
