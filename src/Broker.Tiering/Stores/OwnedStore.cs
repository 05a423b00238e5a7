using Broker.Storage;

namespace Broker.Tiering.Stores;

/// <summary>
/// The store as a broker's components use it. A write succeeds only if the cluster still owned the prefix after it,
/// and a deletion starts only after such a check.
/// </summary>
internal sealed class OwnedStore(IObjectStore inner, StoreOwnership ownership) : IObjectStore
{
    public string Url => inner.Url;

    public Task<StoreResult> PutAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        WriteAsync(() => inner.PutAsync(key, data, cancellation), cancellation);

    public Task<StoreResult> CreateAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        WriteAsync(() => inner.CreateAsync(key, data, cancellation), cancellation);

    public async Task<StoreResult> DeleteAsync(string key, CancellationToken cancellation)
    {
        StoreResult allowed = await ownership.RequireAsync(cancellation);
        return allowed.IsOk ? await inner.DeleteAsync(key, cancellation) : allowed;
    }

    public Task<StoreResult<byte[]>> GetAsync(string key, CancellationToken cancellation) =>
        inner.GetAsync(key, cancellation);

    public Task<StoreResult<byte[]>> GetRangeAsync(
        string key, long offset, int length, CancellationToken cancellation) =>
        inner.GetRangeAsync(key, offset, length, cancellation);

    public Task<StoreResult<SharedBuffer>> GetPooledAsync(
        string key, long offset, int length, CancellationToken cancellation) =>
        inner.GetPooledAsync(key, offset, length, cancellation);

    public Task<StoreResult<ObjectInfo>> HeadAsync(string key, CancellationToken cancellation) =>
        inner.HeadAsync(key, cancellation);

    public Task<StoreResult<ObjectPage>> ListAsync(string prefix, string? pageToken, CancellationToken cancellation) =>
        inner.ListAsync(prefix, pageToken, cancellation);

    public void Dispose() => inner.Dispose();

    private async Task<StoreResult> WriteAsync(Func<Task<StoreResult>> write, CancellationToken cancellation)
    {
        StoreResult admitted = await ownership.AdmitAsync(cancellation);
        if (!admitted.IsOk)
            return admitted;

        StoreResult written = await write();
        return written.IsOk && await ownership.VerifyAsync(cancellation) is { IsOk: false } refused ? refused : written;
    }
}
