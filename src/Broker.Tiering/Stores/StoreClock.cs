using Broker.Model;

namespace Broker.Tiering.Stores;

/// <summary>Measures the age of objects by the store's own clock, since this host's may be wrong.</summary>
internal static class StoreClock
{
    /// <summary>Writes and deletes one temporary object under <c>check/</c>.</summary>
    /// <exception cref="StoreException">The store failed.</exception>
    public static async Task<DateTimeOffset> NowAsync(IObjectStore store, Random random, CancellationToken cancellation)
    {
        string key = $"check/{RandomGuid.Next(random):N}";
        (await store.PutAsync(key, new byte[1], cancellation)).ThrowIfFailed();
        StoreResult<ObjectInfo> written = await store.HeadAsync(key, cancellation);
        await store.DeleteAsync(key, cancellation);
        return written.OrThrow().Modified;
    }
}
