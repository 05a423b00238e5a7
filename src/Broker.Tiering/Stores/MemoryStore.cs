namespace Broker.Tiering.Stores;

/// <summary>A store on a <see cref="MemoryBucket"/>. Every call completes at once.</summary>
internal sealed class MemoryStore(MemoryBucket bucket, string url = "memory://bucket") : IObjectStore
{
    public string Url => url;

    public Task<StoreResult> PutAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation)
    {
        ObjectKeys.Validate(key);
        bucket.Set(key, data.ToArray());
        return Task.FromResult(StoreResult.Ok);
    }

    public Task<StoreResult> CreateAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation)
    {
        ObjectKeys.Validate(key);
        return Task.FromResult(data.Span.SequenceEqual(bucket.GetOrAdd(key, data.ToArray()))
            ? StoreResult.Ok
            : StoreResult.Failed(StoreStatus.AlreadyExists, "put", url, key, "the object exists"));
    }

    public Task<StoreResult<byte[]>> GetAsync(string key, CancellationToken cancellation) =>
        GetRangeAsync(key, 0, int.MaxValue, cancellation);

    public Task<StoreResult<byte[]>> GetRangeAsync(string key, long offset, int length, CancellationToken cancellation)
    {
        ObjectKeys.Validate(key, offset, length);
        if (bucket.Find(key) is not { } data)
            return Task.FromResult(NotFound("get", key).As<byte[]>());

        int start = (int)Math.Min(offset, data.Length);
        return Task.FromResult(StoreResult.Of(data.AsSpan(start, Math.Min(length, data.Length - start)).ToArray()));
    }

    public Task<StoreResult<ObjectInfo>> HeadAsync(string key, CancellationToken cancellation)
    {
        ObjectKeys.Validate(key);
        return Task.FromResult(
            bucket.Describe(key) is { } found ? StoreResult.Of(found) : NotFound("head", key).As<ObjectInfo>());
    }

    public Task<StoreResult<ObjectPage>> ListAsync(string prefix, string? pageToken, CancellationToken cancellation)
    {
        ObjectKeys.ValidatePrefix(prefix);
        return Task.FromResult(StoreResult.Of(bucket.List(prefix, pageToken ?? "")));
    }

    public Task<StoreResult> DeleteAsync(string key, CancellationToken cancellation)
    {
        ObjectKeys.Validate(key);
        bucket.Remove(key);
        return Task.FromResult(StoreResult.Ok);
    }

    public void Dispose()
    {
    }

    private StoreResult NotFound(string operation, string key) =>
        StoreResult.Failed(StoreStatus.NotFound, operation, url, key, "no such object");
}
