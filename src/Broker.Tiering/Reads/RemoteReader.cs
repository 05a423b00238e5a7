using System.Collections.Concurrent;
using System.Collections.Immutable;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Reading;
using Broker.Server.Partitions.Remote;
using Broker.Server.Partitions.Transactions;
using Broker.Storage;
using Broker.Tiering.Objects;

namespace Broker.Tiering.Reads;

/// <summary>
/// Serves a broker's remote reads from its caches. Every call starts from the current manifest, so a merge or a
/// deletion only changes what the next call downloads.
/// </summary>
internal sealed class RemoteReader : IRemoteReads, IDisposable
{
    private const int MaxChunkBytes = 1 << 20;
    private const long AnyTimestamp = long.MinValue;

    private static readonly TimeSpan ExpiryInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentQueue<(DownloadCache Cache, Download Download, TimeSpan FailingFor)> _admitted = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Downloader _downloader;
    private readonly CorruptObjects _corrupt;
    private readonly TimeProvider _time;
    private readonly ILoop _starter;
    private readonly DownloadCache _metadata;
    private readonly DownloadCache _chunks;
    private readonly ReadStreams _streams;
    private readonly int _chunkBytes;

    public RemoteReader(
        long cacheBytes, Downloader downloader, CorruptObjects corrupt, TimeProvider time, IScheduler scheduler)
    {
        (_downloader, _corrupt, _time) = (downloader, corrupt, time);

        // Signing a request, finding credentials or opening a file must not delay an I/O thread.
        _starter = scheduler.CreateLoop("remote-read", LoopKind.Disk, StartAdmitted);

        // One lookup needs a path of pages and an index at the same time.
        _metadata = new DownloadCache(cacheBytes / 8, minEntries: 16, maxEntries: 4096, time, Enqueue);
        _chunks = new DownloadCache(cacheBytes - (cacheBytes / 8), minEntries: 1, maxEntries: 1024, time, Enqueue);
        _streams = new ReadStreams(time);
        _chunkBytes = (int)Math.Clamp(cacheBytes / 16, 1, MaxChunkBytes);
    }

    public long CachedBytes => _metadata.Used + _chunks.Used;

    public int Readers => _streams.Count;

    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            using var timer = new PeriodicTimer(ExpiryInterval, _time);
            while (await timer.WaitForNextTickAsync(stop))
                Expire();
        }
        finally
        {
            Dispose();
        }
    }

    public void Expire()
    {
        _metadata.Expire();
        _chunks.Expire();
        _streams.Expire();
        _corrupt.Expire();
    }

    public void Dispose()
    {
        _metadata.Stop();
        _chunks.Stop();
        _starter.Dispose();
        _stopping.Cancel();
    }

    public RemoteOutcome Read(IRemoteLog log, in ReadRange range, LogSlices into)
    {
        into.Clear();
        var request = new BatchSelector(range.From, range.Limit, range.MaxBytes, range.AtLeastOne);
        Offset end = Offset.Min(range.Limit, log.LocalStart), next = range.From;
        List<AbortedTransaction>? aborted = range.ReadCommitted ? [] : null;
        RemoteOutcome outcome = default;
        for (bool isFull = false; !isFull && next < end && into.Bytes < range.MaxBytes;)
        {
            RemoteManifest? manifest = log.Manifest;
            outcome = Locate(log, manifest, ref next, end, AnyTimestamp, out Place? found);
            if (!outcome.IsDone)
                break;
            if (found is not { } place)
                continue;

            Download chunk = ChunkOf(log, place);
            (object? value, outcome) = Get(_chunks, chunk, manifest, isLastUse: !range.IsSequential);
            if (value is not SharedBuffer frames)
                break;

            Offset listedBelow = into.Entries > 0 ? into.NextOffset : range.From;
            isFull = !request.TryTakeAll(frames, place.Index.Blocks[place.Block].Position - chunk.Key.Position, into);
            frames.Release();
            if (aborted is not null && into.Entries > 0)
                AddAborted(place.Index, listedBelow, into.NextOffset, aborted);
            next = Offset.Max(next, isFull ? request.NextOffset : chunk.Blocks.Span[^1].Next);
            if (!isFull)
                _chunks.Release(chunk.Key);
        }

        if (range.IsSequential && outcome.Fault == PartitionFault.None)
        {
            bool mustWait = outcome.Download is not null && into.Entries == 0;
            ReadAhead(log, next, end, _streams.Advance(log.Id, range.From, next, mustWait));
        }

        if (aborted is { Count: > 1 })
            aborted = AbortedLists.Join(aborted);

        // The reader meets a fault or a download after these records with its next read.
        return into.Entries > 0 || outcome.IsDone ? new RemoteOutcome { Next = next, Aborted = aborted } : outcome;
    }

    public RemoteOutcome FindBlock(IRemoteLog log, long timestamp, Offset from)
    {
        RemoteOutcome outcome = Locate(log, log.Manifest, ref from, log.LocalStart, timestamp, out Place? found);
        if (found is not { } place)
            return outcome with { Next = from };
        ObjectBlock block = place.Index.Blocks[place.Block];
        return new RemoteOutcome { Next = Offset.Max(from, block.First), BlockEnd = block.Next };
    }

    public RemoteOutcome FindMaxTimestamp(IRemoteLog log, Offset from)
    {
        (Offset localStart, long max) = (log.LocalStart, -1);
        if (from >= localStart)
            return new RemoteOutcome { MaxTimestamp = max };
        RemoteManifest? manifest = log.Manifest;
        if (!Covers(manifest, from) || manifest!.End < localStart)
            return NotListed(from);

        // Only the entry that straddles the offset has to be opened, and only if it could change the result.
        for (ImmutableArray<RemoteEntry> entries = manifest.Entries; ;)
        {
            max = entries.Where(each => each.First >= from).Select(each => each.MaxTimestamp).Append(max).Max();
            if (entries.FirstOrDefault(each => each.Next > from) is not { } first || first.MaxTimestamp <= max)
                return new RemoteOutcome { MaxTimestamp = max };

            (object? value, RemoteOutcome outcome) = GetMetadata(log, first, manifest);
            if (value is ObjectIndex index)
            {
                ImmutableArray<ObjectBlock> blocks = index.Blocks;
                max = blocks.Where(each => each.First >= from).Select(each => each.MaxTimestamp).Append(max).Max();
                int at = index.BlockOf(from);
                bool mayBeLarger = at < blocks.Length && blocks[at].MaxTimestamp > max;
                return new RemoteOutcome { MaxTimestamp = max, BlockEnd = mayBeLarger ? blocks[at].Next : null };
            }

            if (value is not ImmutableArray<RemoteEntry> page)
                return outcome;
            entries = page;
        }
    }

    private static bool Covers(RemoteManifest? manifest, Offset offset) =>
        manifest is { Entries: [var first, ..] } && first.First <= offset && offset < manifest.End;

    private static RemoteOutcome NotListed(Offset offset) => RemoteOutcome.Unavailable(
        $"Offset {offset} is in remote storage, but this replica's manifest does not list it yet.");

    /// <summary>The first entry that ends after the offset, or the length.</summary>
    private static int IndexOf(ImmutableArray<RemoteEntry> entries, Offset offset)
    {
        (int low, int high) = (0, entries.Length);
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = entries[middle].Next <= offset ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Adds the transactions that overlap a chunk, including those that an earlier chunk has added.</summary>
    internal static void AddAborted(ObjectIndex index, Offset from, Offset below, List<AbortedTransaction> into)
    {
        foreach (AbortedTransaction each in index.Aborted)
        {
            if (each.First < below && each.Last >= from)
                into.Add(each);
        }
    }

    private Download ChunkOf(IRemoteLog log, in Place place) =>
        Download.OfChunk(log, place.Entry, place.Index, place.Block, _chunkBytes);

    /// <summary>Finds the first block that ends after an offset and has a record at or after the timestamp.</summary>
    /// <param name="from">Advanced past the entries without such a block.</param>
    /// <param name="end">The search stops once it has advanced this far.</param>
    private RemoteOutcome Locate(
        IRemoteLog log, RemoteManifest? manifest, ref Offset from, Offset end, long timestamp, out Place? place)
    {
        place = null;
        if (from >= end)
            return default;
        if (!Covers(manifest, from))
            return NotListed(from);

        for (ImmutableArray<RemoteEntry> entries = manifest!.Entries; from < Offset.Min(end, manifest.End);)
        {
            RemoteEntry entry = entries[IndexOf(entries, from)];
            if (entry.MaxTimestamp >= timestamp)
            {
                (object? value, RemoteOutcome outcome) = GetMetadata(log, entry, manifest);
                if (value is ImmutableArray<RemoteEntry> page)
                {
                    entries = page;
                    continue;
                }

                if (value is not ObjectIndex index)
                    return outcome;
                for (int block = index.BlockOf(from); block < index.Blocks.Length; block++)
                {
                    if (index.Blocks[block].MaxTimestamp < timestamp)
                        continue;
                    place = new Place(entry, index, block);
                    return default;
                }
            }

            (from, entries) = (entry.Next, manifest.Entries);
        }

        return default;
    }

    private Downloaded GetMetadata(IRemoteLog log, RemoteEntry entry, RemoteManifest manifest) =>
        Get(_metadata, Download.OfMetadata(log, entry), manifest, isLastUse: true);

    private Downloaded Get(DownloadCache cache, in Download download, RemoteManifest? manifest, bool isLastUse)
    {
        Downloaded result = cache.Get(download, isLastUse);
        if (result.Outcome is not { Fault: PartitionFault.RemoteCorrupt, Message: { } message })
            return result;

        // A newer manifest may have replaced the object.
        if (!ReferenceEquals(manifest, download.Key.Log.Manifest))
            return new Downloaded(null, RemoteOutcome.Unavailable(message));
        _corrupt.Report(download.Key, message);
        Offset end = download.Blocks.IsEmpty ? download.Key.Entry.Next : download.Blocks.Span[^1].Next;
        return result with { Outcome = result.Outcome with { Next = end } };
    }

    /// <summary>Starts the downloads from an offset on, within the reader's window and share of the cache.</summary>
    private void ReadAhead(IRemoteLog log, Offset from, Offset end, int window)
    {
        RemoteManifest? manifest = log.Manifest;
        if (!Covers(manifest, from))
            return;

        // Indexes go twice as far as chunks. Otherwise each object's chunks would wait a round trip for theirs.
        long share = _chunks.ReadAheadBytes / Math.Max(1, _streams.Count);
        long reach = 2 * Math.Min(share, (long)window * _chunkBytes);
        for (ImmutableArray<RemoteEntry> entries = manifest!.Entries; from < Offset.Min(end, manifest.End);)
        {
            RemoteEntry entry = entries[IndexOf(entries, from)];
            if (!_metadata.TryReadAhead(Download.OfMetadata(log, entry), out object? value))
                return;
            if (value is ImmutableArray<RemoteEntry> page)
            {
                entries = page;
                continue;
            }

            if (reach <= 0)
                return;
            if (window > 0 && value is ObjectIndex index && index.BlockOf(from) is var block
                && block < index.Blocks.Length)
            {
                Download chunk = ChunkOf(log, new Place(entry, index, block));
                (from, share, reach) = (chunk.Blocks.Span[^1].Next, share - chunk.Length, reach - _chunkBytes);
                window = share >= 0 && _chunks.TryReadAhead(chunk, out _) ? window - 1 : 0;
            }
            else
            {
                // Its chunks follow at a later read. The indexes after it are downloaded meanwhile.
                window -= (int)Math.Min(window, 1 + (entry.Bytes / _chunkBytes));
                (from, share, reach) = (entry.Next, share - entry.Bytes, reach - Math.Max(entry.Bytes, _chunkBytes));
            }

            entries = manifest.Entries;
        }
    }

    private void Enqueue(DownloadCache cache, Download download, TimeSpan failingFor)
    {
        _admitted.Enqueue((cache, download, failingFor));
        _starter.Signal();
    }

    private void StartAdmitted()
    {
        while (_admitted.TryDequeue(out var next))
            _ = DownloadAsync(next.Cache, next.Download, next.FailingFor);
    }

    private async Task DownloadAsync(DownloadCache cache, Download download, TimeSpan failingFor) =>
        cache.Complete(download.Key, await _downloader.RunAsync(download, failingFor, _stopping.Token));

    private readonly record struct Place(RemoteEntry Entry, ObjectIndex Index, int Block);
}
