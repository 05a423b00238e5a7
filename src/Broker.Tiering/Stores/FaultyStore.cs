namespace Broker.Tiering.Stores;

/// <summary>Injects faults into a store, which it owns. Deterministic, given its clock and random source.</summary>
internal sealed class FaultyStore(IObjectStore inner, StoreFaults faults, TimeProvider time, Random random)
    : IObjectStore
{
    private static readonly TimeSpan HangCheck = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LatestWrite = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();

    public string Url => inner.Url;

    public Task<StoreResult> PutAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        WriteAsync("put", key, token => inner.PutAsync(key, data, token), cancellation);

    public Task<StoreResult> CreateAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        faults.IgnoresConditions
            ? PutAsync(key, data, cancellation)
            : WriteAsync("put", key, token => inner.CreateAsync(key, data, token), cancellation);

    public Task<StoreResult> DeleteAsync(string key, CancellationToken cancellation) =>
        WriteAsync("delete", key, token => inner.DeleteAsync(key, token), cancellation);

    public Task<StoreResult<byte[]>> GetAsync(string key, CancellationToken cancellation) =>
        CallAsync("get", key, () => inner.GetAsync(key, cancellation), cancellation);

    public Task<StoreResult<byte[]>> GetRangeAsync(
        string key, long offset, int length, CancellationToken cancellation) =>
        CallAsync("get", key, () => inner.GetRangeAsync(key, offset, length, cancellation), cancellation);

    public Task<StoreResult<ObjectInfo>> HeadAsync(string key, CancellationToken cancellation) =>
        CallAsync("head", key, () => inner.HeadAsync(key, cancellation), cancellation);

    public Task<StoreResult<ObjectPage>> ListAsync(string prefix, string? pageToken, CancellationToken cancellation) =>
        CallAsync("list", prefix, () => inner.ListAsync(prefix, pageToken, cancellation), cancellation);

    public void Dispose() => inner.Dispose();

    private async Task<StoreResult> WriteAsync(
        string operation, string key, Func<CancellationToken, Task<StoreResult>> write, CancellationToken cancellation)
    {
        if (Happens(faults.LateWriteRate))
        {
            _ = WriteLateAsync(write);
            return Failed(operation, key, "injected late write");
        }

        StoreResult<StoreResult> result =
            await CallAsync(operation, key, async () => StoreResult.Of(await write(cancellation)), cancellation);
        return result.IsOk ? result.Value : result.Outcome;
    }

    private async Task WriteLateAsync(Func<CancellationToken, Task<StoreResult>> write)
    {
        await Task.Delay(LatestWrite * Draw(), time, CancellationToken.None);
        await write(CancellationToken.None);
    }

    private async Task<StoreResult<T>> CallAsync<T>(
        string operation, string key, Func<Task<StoreResult<T>>> call, CancellationToken cancellation)
    {
        await TravelAsync(cancellation);
        while (faults.IsHung)
            await Task.Delay(HangCheck, time, cancellation);
        if (Happens(faults.HangRate))
            await Task.Delay(Timeout.InfiniteTimeSpan, time, cancellation);
        if (faults.IsDown || Happens(faults.ErrorRate))
            return Failed(operation, key, "injected error").As<T>();

        StoreResult<T> result = await call();
        await TravelAsync(cancellation);
        return Happens(faults.LostResponseRate) ? Failed(operation, key, "injected loss of response").As<T>() : result;
    }

    private Task TravelAsync(CancellationToken cancellation) =>
        Task.Delay((faults.Latency + (faults.Jitter * Draw())) / 2, time, cancellation);

    private bool Happens(double rate) => rate > 0 && Draw() < rate;

    private double Draw()
    {
        lock (_gate)
            return random.NextDouble();
    }

    private StoreResult Failed(string operation, string key, string cause) =>
        StoreResult.Failed(StoreStatus.Unavailable, operation, Url, key, cause);
}
