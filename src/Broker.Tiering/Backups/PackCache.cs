using Broker.Tiering.Stores;

namespace Broker.Tiering.Backups;

/// <summary>
/// Reads the packs of one backup point whole, so that a standby's requests grow with the bytes and not with the
/// partitions. It keeps the latest few, so read their objects in the order of the packs. Thread-safe.
/// </summary>
internal sealed class PackCache(IObjectStore store, long point)
{
    private const int MaxPacks = 16;

    private readonly OrderedDictionary<Guid, Task<StoreResult<byte[]>>> _packs = [];

    /// <summary>Of an earlier point's pack, a reader usually needs only a small part.</summary>
    public bool Covers(BackupObject stored) => stored.Position is not null && stored.Point == point;

    public async Task<StoreResult<byte[]>> ReadAsync(BackupObject stored, CancellationToken cancellation)
    {
        Task<StoreResult<byte[]>>? reading;
        lock (_packs)
        {
            if (!_packs.TryGetValue(stored.Id, out reading))
                _packs.Add(stored.Id, reading = store.GetAsync(stored.Key, cancellation));
            if (_packs.Count > MaxPacks)
                _packs.RemoveAt(0);
        }

        StoreResult<byte[]> pack = await reading;
        if (!pack.IsOk)
            return pack;
        int start = Math.Min(stored.Position!.Value, pack.Value.Length);
        return StoreResult.Of(pack.Value[start..Math.Min(start + stored.Length, pack.Value.Length)]);
    }
}
