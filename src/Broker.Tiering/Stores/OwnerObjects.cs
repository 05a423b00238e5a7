using System.Globalization;
using System.Text;
using Broker.Model;

namespace Broker.Tiering.Stores;

/// <summary>One link in the chain of claims to a prefix. The claim with the highest generation applies.</summary>
/// <param name="Token">Also in the owner's metadata. Zero in a transfer, which the named cluster may continue.</param>
/// <param name="Renewed">By the store's clock. A running owner renews its claim every minute.</param>
internal sealed record StoreClaim(long Generation, ClusterId Cluster, long Token, DateTimeOffset Renewed)
{
    public bool IsTransfer => Token == 0;
}

/// <summary>The objects under <c>owner/</c>. Each is one line: a format version, a checksum and the content.</summary>
internal static class OwnerObjects
{
    public const string Origin = "owner/origin";

    private const string Claims = "owner/claims/";

    public static string KeyOf(long generation) =>
        Claims + generation.ToString("D19", CultureInfo.InvariantCulture);

    /// <summary>The claims, oldest first.</summary>
    public static async Task<StoreResult<List<ObjectInfo>>> ListAsync(
        IObjectStore store, CancellationToken cancellation)
    {
        StoreResult<List<ObjectInfo>> listed = await store.ListAllAsync(Claims, cancellation);
        return listed.IsOk ? StoreResult.Of(listed.Value.FindAll(each => GenerationOf(each) > 0)) : listed;
    }

    /// <summary>Zero if the object is not a claim.</summary>
    public static long GenerationOf(ObjectInfo claim) =>
        long.TryParse(claim.Key.AsSpan(Claims.Length), CultureInfo.InvariantCulture, out long generation)
        && KeyOf(generation) == claim.Key ? generation : 0;

    /// <summary>The last of the listed claims; null if there is none.</summary>
    public static async Task<StoreResult<StoreClaim?>> ReadLatestAsync(
        IObjectStore store, List<ObjectInfo> claims, CancellationToken cancellation)
    {
        if (claims is not [.., var latest])
            return StoreResult.Of<StoreClaim?>(null);

        StoreResult<string> text = await ReadAsync(store, latest.Key, cancellation);
        if (!text.IsOk)
            return text.Outcome.As<StoreClaim?>();

        return text.Value.Split(' ') is [var cluster, var number] && ClusterId.TryParse(cluster, out ClusterId id)
            && long.TryParse(number, CultureInfo.InvariantCulture, out long token)
            ? StoreResult.Of<StoreClaim?>(new StoreClaim(GenerationOf(latest), id, token, latest.Modified))
            : Corrupt(store, latest.Key).As<StoreClaim?>();
    }

    public static Task<StoreResult> CreateAsync(
        IObjectStore store, long generation, ClusterId cluster, long token, CancellationToken cancellation) =>
        store.CreateAsync(KeyOf(generation), Encode(ContentOf(cluster, token)), cancellation);

    public static string ContentOf(ClusterId cluster, long token) =>
        string.Create(CultureInfo.InvariantCulture, $"{cluster} {token}");

    public static byte[] Encode(string content) =>
        Encoding.UTF8.GetBytes($"v1 {Crc32C.Compute(Encoding.UTF8.GetBytes(content)):x8} {content}\n");

    public static async Task<StoreResult<string>> ReadAsync(
        IObjectStore store, string key, CancellationToken cancellation)
    {
        StoreResult<byte[]> bytes = await store.GetRangeAsync(key, 0, 4096, cancellation);
        if (!bytes.IsOk)
            return bytes.Outcome.As<string>();

        return Encoding.UTF8.GetString(bytes.Value).TrimEnd('\n').Split(' ', 3) is [_, _, var content]
            && Encode(content).AsSpan().SequenceEqual(bytes.Value)
            ? StoreResult.Of(content)
            : Corrupt(store, key).As<string>();
    }

    private static StoreResult Corrupt(IObjectStore store, string key) =>
        StoreResult.Failed(StoreStatus.Invalid, "read", store.Url, key, "it is corrupt, or from a newer version");
}
