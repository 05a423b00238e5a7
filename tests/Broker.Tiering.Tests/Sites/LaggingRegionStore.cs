using Broker.Tiering.Stores;

namespace Broker.Tiering.Tests.Sites;

/// <summary>A bucket that lists some objects, but cannot deliver them.</summary>
internal sealed class LaggingRegionStore(IObjectStore inner, Func<string, bool> isUnreadable) : IObjectStore
{
    public string Url => inner.Url;

    public Task<StoreResult> PutAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        inner.PutAsync(key, data, cancellation);

    public Task<StoreResult> CreateAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        inner.CreateAsync(key, data, cancellation);

    public async Task<StoreResult<byte[]>> GetAsync(string key, CancellationToken cancellation) =>
        isUnreadable(key) ? Failure(key) : await inner.GetAsync(key, cancellation);

    public async Task<StoreResult<byte[]>> GetRangeAsync(
        string key, long offset, int length, CancellationToken cancellation) =>
        isUnreadable(key) ? Failure(key) : await inner.GetRangeAsync(key, offset, length, cancellation);

    public Task<StoreResult<ObjectInfo>> HeadAsync(string key, CancellationToken cancellation) =>
        inner.HeadAsync(key, cancellation);

    public Task<StoreResult<ObjectPage>> ListAsync(string prefix, string? pageToken, CancellationToken cancellation) =>
        inner.ListAsync(prefix, pageToken, cancellation);

    public Task<StoreResult> DeleteAsync(string key, CancellationToken cancellation) =>
        inner.DeleteAsync(key, cancellation);

    public void Dispose() => inner.Dispose();

    private StoreResult<byte[]> Failure(string key) =>
        StoreResult.Failed(StoreStatus.Unavailable, "read", Url, key, "its region is down").As<byte[]>();
}
