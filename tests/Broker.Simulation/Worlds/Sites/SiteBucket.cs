using Broker.Simulation.Time;
using Broker.Tiering.Stores;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>The bucket that both sites share.</summary>
internal sealed class SiteBucket(EventQueue queue, SiteHistory history)
{
    private readonly MemoryBucket _objects = new(new SimulatedTime(queue, queue.World));
    private readonly Dictionary<string, (StoreLink By, long At)> _writes = [];
    private HashSet<string> _unreadable = [];

    /// <summary>Called once a write has taken effect, before its response.</summary>
    public Action<StoreLink>? Written { get; set; }

    /// <summary>No new backup point can be written.</summary>
    public bool RefusesPoints { get; set; }

    public IObjectStore Open(StoreLink link, TimeProvider time) =>
        new FaultyStore(new Watched(this, link), link.Faults, time, new Random(queue.Random.Next()));

    /// <summary>What the site has written since stays listed, but is unreadable, as if its region were lost.</summary>
    public void Withhold(Site site, long since) => _unreadable =
    [
        .. from write in _writes
           where write.Value.At > since && site.Hosts.Any(host => host.Store == write.Value.By)
           select write.Key,
    ];

    public void Release() => _unreadable = [];

    private void Wrote(StoreLink link, string key)
    {
        _writes[key] = (link, queue.Now);
        _unreadable.Remove(key);
        history.Observe(key, _objects.Find(key)!);
        Written?.Invoke(link);
    }

    private sealed class Watched(SiteBucket bucket, StoreLink link) : IObjectStore
    {
        private readonly MemoryStore _inner = new(bucket._objects);

        public string Url => _inner.Url;

        public async Task<StoreResult> PutAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation)
        {
            if (bucket.RefusesPoints && key.StartsWith(SiteHistory.PointKeys, StringComparison.Ordinal))
                return StoreResult.Failed(StoreStatus.Unavailable, "put", Url, key, "points are refused");

            StoreResult result = await _inner.PutAsync(key, data, cancellation);
            bucket.Wrote(link, key);
            return result;
        }

        public Task<StoreResult> CreateAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
            bucket._objects.Find(key) is null
                ? PutAsync(key, data, cancellation)
                : _inner.CreateAsync(key, data, cancellation);

        public Task<StoreResult<byte[]>> GetAsync(string key, CancellationToken cancellation) =>
            GetRangeAsync(key, 0, int.MaxValue, cancellation);

        public Task<StoreResult<byte[]>> GetRangeAsync(
            string key, long offset, int length, CancellationToken cancellation) =>
            bucket._unreadable.Contains(key)
                ? Task.FromResult(
                    StoreResult.Failed(StoreStatus.Unavailable, "get", Url, key, "its region is lost").As<byte[]>())
                : _inner.GetRangeAsync(key, offset, length, cancellation);

        public Task<StoreResult<ObjectInfo>> HeadAsync(string key, CancellationToken cancellation) =>
            _inner.HeadAsync(key, cancellation);

        public Task<StoreResult<ObjectPage>> ListAsync(
            string prefix, string? pageToken, CancellationToken cancellation) =>
            _inner.ListAsync(prefix, pageToken, cancellation);

        public Task<StoreResult> DeleteAsync(string key, CancellationToken cancellation)
        {
            bucket._unreadable.Remove(key);
            return _inner.DeleteAsync(key, cancellation);
        }

        public void Dispose() => _inner.Dispose();
    }
}
