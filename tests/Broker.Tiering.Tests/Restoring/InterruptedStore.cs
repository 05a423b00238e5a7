using Broker.Tiering.Stores;

namespace Broker.Tiering.Tests.Restoring;

/// <summary>Runs <paramref name="interruption"/> before the request with the given number.</summary>
internal sealed class InterruptedStore(IObjectStore inner, int number, Func<Task> interruption) : IObjectStore
{
    private int _requests;

    public string Url => inner.Url;

    /// <summary>Also before each multiple of the number.</summary>
    public bool Repeats { get; init; }

    /// <summary>If set, only the creations of keys with this part count as requests.</summary>
    public string? OnlyCreationsIn { get; init; }

    public bool WasInterrupted => _requests >= number;

    public Task<StoreResult> PutAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        CallAsync(() => inner.PutAsync(key, data, cancellation));

    public Task<StoreResult> CreateAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        CallAsync(() => inner.CreateAsync(key, data, cancellation), key);

    public Task<StoreResult<byte[]>> GetAsync(string key, CancellationToken cancellation) =>
        CallAsync(() => inner.GetAsync(key, cancellation));

    public Task<StoreResult<byte[]>> GetRangeAsync(
        string key, long offset, int length, CancellationToken cancellation) =>
        CallAsync(() => inner.GetRangeAsync(key, offset, length, cancellation));

    public Task<StoreResult<ObjectInfo>> HeadAsync(string key, CancellationToken cancellation) =>
        CallAsync(() => inner.HeadAsync(key, cancellation));

    public Task<StoreResult<ObjectPage>> ListAsync(string prefix, string? pageToken, CancellationToken cancellation) =>
        CallAsync(() => inner.ListAsync(prefix, pageToken, cancellation));

    public Task<StoreResult> DeleteAsync(string key, CancellationToken cancellation) =>
        CallAsync(() => inner.DeleteAsync(key, cancellation));

    public void Dispose()
    {
    }

    private async Task<T> CallAsync<T>(Func<Task<T>> request, string created = "")
    {
        if (OnlyCreationsIn is not null && !created.Contains(OnlyCreationsIn))
            return await request();
        if (Interlocked.Increment(ref _requests) is var count && (Repeats ? count % number == 0 : count == number))
            await interruption();
        return await request();
    }
}
