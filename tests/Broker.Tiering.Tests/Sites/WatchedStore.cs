using Broker.Tiering.Stores;

namespace Broker.Tiering.Tests.Sites;

/// <summary>Reports what is read, and corrupts some of it.</summary>
internal sealed class WatchedStore(IObjectStore inner) : IObjectStore
{
    /// <summary>Gets the number of bytes.</summary>
    public Action<int> OnRead { get; init; } = _ => { };

    public Func<byte[], bool> Hides { get; init; } = _ => false;

    public string Url => inner.Url;

    public Task<StoreResult> PutAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        inner.PutAsync(key, data, cancellation);

    public Task<StoreResult> CreateAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        inner.CreateAsync(key, data, cancellation);

    public async Task<StoreResult<byte[]>> GetAsync(string key, CancellationToken cancellation) =>
        Watch(await inner.GetAsync(key, cancellation));

    public async Task<StoreResult<byte[]>> GetRangeAsync(
        string key, long offset, int length, CancellationToken cancellation) =>
        Watch(await inner.GetRangeAsync(key, offset, length, cancellation));

    public Task<StoreResult<ObjectInfo>> HeadAsync(string key, CancellationToken cancellation) =>
        inner.HeadAsync(key, cancellation);

    public Task<StoreResult<ObjectPage>> ListAsync(string prefix, string? pageToken, CancellationToken cancellation) =>
        inner.ListAsync(prefix, pageToken, cancellation);

    public Task<StoreResult> DeleteAsync(string key, CancellationToken cancellation) =>
        inner.DeleteAsync(key, cancellation);

    public void Dispose() => inner.Dispose();

    private StoreResult<byte[]> Watch(StoreResult<byte[]> read)
    {
        if (!read.IsOk)
            return read;
        OnRead(read.Value.Length);
        if (Hides(read.Value))
            Array.Clear(read.Value);
        return read;
    }
}
