using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Manifests;

/// <summary>
/// Reads the parts of manifests that have moved to the bucket, and caches the latest. Thread-safe. Throws
/// <see cref="StoreException"/> and <see cref="CorruptObjectException"/>.
/// </summary>
internal sealed class ManifestPages(IObjectStore store)
{
    private const int MaxCachedPages = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, ImmutableArray<RemoteEntry>> _cached = [];
    private readonly Queue<string> _order = new();

    public async Task<ImmutableArray<RemoteEntry>> ReadAsync(
        PartitionId id, RemoteEntry page, CancellationToken cancellation)
    {
        string key = RemoteKeys.Of(id, page);
        lock (_gate)
        {
            if (_cached.TryGetValue(key, out ImmutableArray<RemoteEntry> cached))
                return cached;
        }

        byte[] bytes = (await store.GetAsync(key, cancellation)).OrThrow();
        ImmutableArray<RemoteEntry> entries = ObjectTrailer.Open(key, bytes, page.Checksum, RemoteEntry.ReadAll);
        lock (_gate)
        {
            if (_cached.TryAdd(key, entries))
                _order.Enqueue(key);
            if (_order.Count > MaxCachedPages)
                _cached.Remove(_order.Dequeue());
        }

        return entries;
    }

    /// <summary>The object that holds an offset, or null.</summary>
    public async Task<RemoteEntry?> FindAsync(
        PartitionId id, RemoteManifest manifest, Offset offset, CancellationToken cancellation)
    {
        RemoteEntry? found = manifest.Entries.FirstOrDefault(Holds);
        while (found is { IsPage: true })
            found = (await ReadAsync(id, found, cancellation)).FirstOrDefault(Holds);
        return found;

        bool Holds(RemoteEntry entry) => entry.First <= offset && offset < entry.Next;
    }

    /// <summary>The wanted objects and pages in offset order, each page before its contents.</summary>
    /// <param name="wanted">Called once for each entry that is reached. A page that it refuses is not read.</param>
    public async IAsyncEnumerable<RemoteEntry> WalkAsync(
        PartitionId id,
        ImmutableArray<RemoteEntry> entries,
        Func<RemoteEntry, bool> wanted,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var pending = new Stack<RemoteEntry>(entries.Reverse());
        while (pending.TryPop(out RemoteEntry? entry))
        {
            if (!wanted(entry))
                continue;

            yield return entry;
            if (!entry.IsPage)
                continue;

            foreach (RemoteEntry child in (await ReadAsync(id, entry, cancellation)).Reverse())
                pending.Push(child);
        }
    }
}
