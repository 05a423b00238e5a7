using Broker.Server.Configuration;
using Broker.Storage;

namespace Broker.Tiering.Stores;

/// <summary>
/// Reads the objects that a prefix lacks from the prefix that its <c>owner/origin</c> names, so that a clone of a
/// cluster can serve the original's history. Never lists or changes the origin. Reports records as missing only if
/// their prefix is there.
/// </summary>
/// <param name="open">Opens the store at a URL.</param>
/// <param name="depth">How many origins may follow. It ends a cycle.</param>
internal sealed class OriginStore(IObjectStore inner, Func<string, IObjectStore> open, int depth = 8) : IObjectStore
{
    private static readonly string[] OwnPrefixes = ["backup/", "owner/", "sites/"];

    private readonly Lock _gate = new();
    private volatile IObjectStore? _origin;
    private bool _isDisposed;

    public string Url => inner.Url;

    public IObjectStore WithoutLongRetries => inner.WithoutLongRetries;

    public Task<StoreResult> PutAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        inner.PutAsync(key, data, cancellation);

    public Task<StoreResult> CreateAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        inner.CreateAsync(key, data, cancellation);

    public Task<StoreResult> DeleteAsync(string key, CancellationToken cancellation) =>
        inner.DeleteAsync(key, cancellation);

    public Task<StoreResult<ObjectPage>> ListAsync(string prefix, string? pageToken, CancellationToken cancellation) =>
        inner.ListAsync(prefix, pageToken, cancellation);

    public Task<StoreResult<byte[]>> GetAsync(string key, CancellationToken cancellation) =>
        ReadAsync(key, store => store.GetAsync(key, cancellation), cancellation);

    public Task<StoreResult<byte[]>> GetRangeAsync(
        string key, long offset, int length, CancellationToken cancellation) =>
        ReadAsync(key, store => store.GetRangeAsync(key, offset, length, cancellation), cancellation);

    public Task<StoreResult<SharedBuffer>> GetPooledAsync(
        string key, long offset, int length, CancellationToken cancellation) =>
        ReadAsync(key, store => store.GetPooledAsync(key, offset, length, cancellation), cancellation);

    public Task<StoreResult<ObjectInfo>> HeadAsync(string key, CancellationToken cancellation) =>
        ReadAsync(key, store => store.HeadAsync(key, cancellation), cancellation);

    public void Dispose()
    {
        lock (_gate)
            _isDisposed = true;
        _origin?.Dispose();
        inner.Dispose();
    }

    private static bool IsUnder(string key, string prefix) => key.StartsWith(prefix, StringComparison.Ordinal);

    private async Task<StoreResult<T>> ReadAsync<T>(
        string key, Func<IObjectStore, Task<StoreResult<T>>> read, CancellationToken cancellation)
    {
        StoreResult<T> result = await read(inner);
        if (result.Status == StoreStatus.NotFound && depth > 0 && !OwnPrefixes.Any(each => IsUnder(key, each)))
            result = await ReadOriginAsync(result, read, cancellation);
        if (result.Status != StoreStatus.NotFound || !(IsUnder(key, "topics/") || IsUnder(key, "backup/data/")))
            return result;

        // An empty mount point, or a gateway without its store, reports every object as missing.
        StoreResult<List<ObjectInfo>> claims = await OwnerObjects.ListAsync(inner, cancellation);
        if (!claims.IsOk)
            return claims.Outcome.As<T>();

        // The outage may have ended since the first read.
        return claims.Value.Count > 0 ? await read(inner) : StoreResult.Failed(
            StoreStatus.NotOwner, "read", Url, key,
            "owner/ is missing too. Check remote.storage.url and any mount").As<T>();
    }

    private async Task<StoreResult<T>> ReadOriginAsync<T>(
        StoreResult<T> own, Func<IObjectStore, Task<StoreResult<T>>> read, CancellationToken cancellation)
    {
        if (_origin is null)
        {
            StoreResult<string> url = await OwnerObjects.ReadAsync(inner, OwnerObjects.Origin, cancellation);
            if (url.Status == StoreStatus.NotFound)
                return own;
            if ((url.IsOk ? Open(url.Value) : url.Outcome) is { IsOk: false } failed)
                return failed.As<T>();
        }

        // The operator deletes the reference once the copy is independent, and may then delete the origin.
        StoreResult<T> found = await read(_origin!);
        return !found.IsOk && (await inner.HeadAsync(OwnerObjects.Origin, cancellation)).Status == StoreStatus.NotFound
            ? own
            : found;
    }

    private StoreResult Open(string url)
    {
        lock (_gate)
        {
            try
            {
                if (_isDisposed)
                    return new StoreResult(StoreStatus.Unavailable, "the broker is stopping");
                _origin ??= new OriginStore(open(url), open, depth - 1);
                return StoreResult.Ok;
            }
            catch (ConfigurationException invalid)
            {
                return StoreResult.Failed(StoreStatus.Invalid, "follow", Url, OwnerObjects.Origin, invalid.Message);
            }
        }
    }
}
