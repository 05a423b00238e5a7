using Broker.Storage;

namespace Broker.Tiering.Stores;

/// <summary>
/// The objects under one prefix of a bucket. Thread-safe. Failures are results; only cancellation and an invalid key
/// (see <see cref="ObjectKeys"/>) throw. A write that failed may still take effect, even later.
/// </summary>
internal interface IObjectStore : IDisposable
{
    /// <summary>The prefix, for messages. Holds no secret.</summary>
    string Url { get; }

    /// <summary>
    /// The same store for reads that have a fallback: it does not wait for the end of an outage. Do not dispose it.
    /// </summary>
    IObjectStore WithoutLongRetries => this;

    /// <summary>
    /// Creates or replaces an object, atomically and durably. The data must stay unchanged afterwards, unless the
    /// result is a success without <see cref="StoreResult.MayStillRead"/>.
    /// </summary>
    Task<StoreResult> PutAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation);

    /// <summary>
    /// Like <see cref="PutAsync"/>, but returns <see cref="StoreStatus.AlreadyExists"/> if the key holds other bytes.
    /// The same bytes count as success, so the call can be repeated after a lost response.
    /// </summary>
    Task<StoreResult> CreateAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation);

    /// <summary>Reads a whole object into an array that the caller owns.</summary>
    Task<StoreResult<byte[]>> GetAsync(string key, CancellationToken cancellation);

    /// <summary>Reads a range. The result is shorter, or empty, if the object ends first.</summary>
    Task<StoreResult<byte[]>> GetRangeAsync(string key, long offset, int length, CancellationToken cancellation);

    /// <summary>Like <see cref="GetRangeAsync"/>, into a pooled buffer that the caller releases.</summary>
    async Task<StoreResult<SharedBuffer>> GetPooledAsync(
        string key, long offset, int length, CancellationToken cancellation)
    {
        StoreResult<byte[]> read = await GetRangeAsync(key, offset, length, cancellation);
        if (!read.IsOk)
            return read.Outcome.As<SharedBuffer>();

        SharedBuffer buffer = SharedBuffer.Rent(read.Value.Length);
        read.Value.CopyTo(buffer.Span);
        return StoreResult.Of(buffer);
    }

    Task<StoreResult<ObjectInfo>> HeadAsync(string key, CancellationToken cancellation);

    /// <summary>
    /// Lists the keys that start with a prefix. Most stores sort them, but S3 does not promise that for every bucket,
    /// so only speed may depend on it. A page may be empty and still have a successor.
    /// </summary>
    Task<StoreResult<ObjectPage>> ListAsync(string prefix, string? pageToken, CancellationToken cancellation);

    /// <summary>Succeeds also if the object does not exist.</summary>
    Task<StoreResult> DeleteAsync(string key, CancellationToken cancellation);
}

/// <param name="Modified">By the store's clock, with a resolution of a second or better.</param>
internal readonly record struct ObjectInfo(string Key, long Size, DateTimeOffset Modified);

/// <param name="NextPageToken">Null on the last page.</param>
internal sealed record ObjectPage(IReadOnlyList<ObjectInfo> Objects, string? NextPageToken)
{
    public const int MaxObjects = 1000;

    /// <summary>The first page of sorted objects, for a store whose token is the last key.</summary>
    public static ObjectPage Of(IEnumerable<ObjectInfo> objects)
    {
        ObjectInfo[] page = [.. objects.Take(MaxObjects)];
        return new ObjectPage(page, page.Length == MaxObjects ? page[^1].Key : null);
    }
}

internal static class ObjectListing
{
    /// <summary>Lists all pages, in ordinal order. Only for prefixes whose number of keys is bounded.</summary>
    public static async Task<StoreResult<List<ObjectInfo>>> ListAllAsync(
        this IObjectStore store, string prefix, CancellationToken cancellation)
    {
        List<ObjectInfo> objects = [];
        string? token = null;
        do
        {
            StoreResult<ObjectPage> page = await store.ListAsync(prefix, token, cancellation);
            if (!page.IsOk)
                return page.Outcome.As<List<ObjectInfo>>();
            objects.AddRange(page.Value.Objects);
            token = page.Value.NextPageToken;
        }
        while (token is not null);

        objects.Sort((a, b) => string.CompareOrdinal(a.Key, b.Key));
        return StoreResult.Of(objects);
    }
}
