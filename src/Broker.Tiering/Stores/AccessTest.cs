using Broker.Model;

namespace Broker.Tiering.Stores;

/// <summary>Tries every operation that a broker needs on one temporary object under <c>check/</c>.</summary>
internal static class AccessTest
{
    public const string IgnoresConditions = "ignores conditional writes (If-None-Match), so a second cluster could "
        + "destroy its data. For Google Cloud Storage, use a gs:// URL. Otherwise upgrade the store";

    /// <summary>Whether the store refuses to create an object twice.</summary>
    /// <param name="name">No other process uses it at the same time.</param>
    public static async Task<StoreResult<bool>> HasConditionalWritesAsync(
        IObjectStore store, string name, CancellationToken cancellation)
    {
        string key = $"check/{name}";
        StoreResult result = await store.CreateAsync(key, new byte[1], cancellation);
        if (result.IsOk)
            result = await store.CreateAsync(key, new byte[2], cancellation);
        if (result.Status is not (StoreStatus.Ok or StoreStatus.AlreadyExists))
            return result.As<bool>();

        await store.DeleteAsync(key, cancellation);
        return StoreResult.Of(!result.IsOk);
    }

    /// <exception cref="StoreException">An operation failed or misbehaved.</exception>
    public static async Task RunAsync(IObjectStore store, Random random, CancellationToken cancellation)
    {
        string key = $"check/{RandomGuid.Next(random):N}";
        byte[] data = new byte[1024];
        random.NextBytes(data);
        (await store.CreateAsync(key, data, cancellation)).ThrowIfFailed();
        StoreResult deleted;
        try
        {
            StoreResult second = await store.CreateAsync(key, data.AsMemory(1), cancellation);
            Require(!second.IsOk, IgnoresConditions);
            if (second.Status != StoreStatus.AlreadyExists)
                second.ThrowIfFailed();

            byte[] range = (await store.GetRangeAsync(key, 100, 200, cancellation)).OrThrow();
            Require(range.AsSpan().SequenceEqual(data.AsSpan(100, 200)), "returned the wrong bytes for a range");
            Require((await store.HeadAsync(key, cancellation)).OrThrow().Size == data.Length, "reported a wrong size");
            Require((await store.ListAllAsync(key, cancellation)).OrThrow().Count == 1, "did not list a new object");

            // Without the permission to list the whole bucket, S3 hides that a key is missing.
            StoreResult missing = (await store.HeadAsync(key + ".missing", cancellation)).Outcome;
            if (missing.Status != StoreStatus.NotFound)
                missing.ThrowIfFailed();
        }
        finally
        {
            deleted = await store.DeleteAsync(key, cancellation);
        }

        deleted.ThrowIfFailed();

        void Require(bool holds, string otherwise)
        {
            if (!holds)
                throw new StoreException(new StoreResult(StoreStatus.Invalid, $"{store.Url} {otherwise}"));
        }
    }
}
