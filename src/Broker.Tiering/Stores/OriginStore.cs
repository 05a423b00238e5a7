using Broker.Server.Configuration;
using Broker.Storage;

namespace Broker.Tiering.Stores;

/// <summary>
/// Reads the objects that a prefix lacks from the prefix that its <c>owner/origin</c> names, so that a clone of a
/// cluster can serve the original's history. Never lists or changes the origin.
/// </summary>
/// <param name="open">Opens the store at a URL.</param>
/// <param name="depth">How many origins may follow. It ends a cycle.</param>
internal sealed class OriginStore(IObjectStore inner, Func<string, IObjectStore> open, int depth = 8) : IObjectStore
{
    private readonly Lock _gate = new();
    private volatile IObjectStore? _origin;
    private bool _isDisposed;

    public string Url => inner.Url;

    public Task<StoreResult> PutAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        inner.PutAsync(key, data, cancellation);

    public Task<StoreResult> CreateAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        inner.CreateAsync(key, data, cancellation);

    public Task<StoreResult> DeleteAsync(string key, CancellationToken cancellation) =>
        inner.DeleteAsync(key, cancellation);

    public Task<StoreResult<ObjectPage>> ListAsync(string prefix, string? pageToken, CancellationToken cancellation) =>
        inner.ListAsync(prefix, pageToken, cancellation);

    public Task<StoreResult<byte[]>> GetAsync(string key, CancellationToken cancellation) =>
        ReadAsync(store => store.GetAsync(key, cancellation), cancellation);

    public Task<StoreResult<byte[]>> GetRangeAsync(
        string key, long offset, int length, CancellationToken cancellation) =>
        ReadAsync(store => store.GetRangeAsync(key, offset, length, cancellation), cancellation);

    public Task<StoreResult<SharedBuffer>> GetPooledAsync(
        string key, long offset, int length, CancellationToken cancellation) =>
        ReadAsync(store => store.GetPooledAsync(key, offset, length, cancellation), cancellation);

    public Task<StoreResult<ObjectInfo>> HeadAsync(string key, CancellationToken cancellation) =>
        ReadAsync(store => store.HeadAsync(key, cancellation), cancellation);

    public void Dispose()
    {
        lock (_gate)
            _isDisposed = true;
        _origin?.Dispose();
        inner.Dispose();
    }

    private async Task<StoreResult<T>> ReadAsync<T>(
        Func<IObjectStore, Task<StoreResult<T>>> read, CancellationToken cancellation)
    {
        StoreResult<T> own = await read(inner);
        if (own.Status != StoreStatus.NotFound || depth == 0)
            return own;

        if (_origin is null)
        {
            StoreResult<string> url = await OwnerObjects.ReadAsync(inner, OwnerObjects.Origin, cancellation);
            if (url.Status == StoreStatus.NotFound)
                return own;
            if ((url.IsOk ? Open(url.Value) : url.Outcome) is { IsOk: false } failed)
                return failed.As<T>();
        }

        return await read(_origin!);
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
