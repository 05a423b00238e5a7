using System.Runtime.CompilerServices;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Objects;

internal static class PagedListing
{
    /// <summary>Lists a prefix of any size, a page at a time. Each is sorted, but their ranges may overlap.</summary>
    /// <exception cref="StoreException">The store failed.</exception>
    public static async IAsyncEnumerable<IReadOnlyList<ObjectInfo>> ListPagesAsync(
        this IObjectStore store, string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        string? token = null;
        do
        {
            ObjectPage page = (await store.ListAsync(prefix, token, cancellation)).OrThrow();
            yield return [.. page.Objects.OrderBy(each => each.Key, StringComparer.Ordinal)];
            token = page.NextPageToken;
        }
        while (token is not null);
    }
}
