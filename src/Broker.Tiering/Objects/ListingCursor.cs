using Broker.Tiering.Stores;

namespace Broker.Tiering.Objects;

/// <summary>Finds ascending keys in a listing, with one page in memory. Throws if the store fails.</summary>
/// <param name="throttle">Runs before each request.</param>
internal sealed class ListingCursor(IObjectStore store, string prefix, Func<Task>? throttle = null)
{
    private ObjectPage? _page;
    private int _at;

    /// <summary>Null proves nothing: the key may have been passed, or the store may list it out of order.</summary>
    public async Task<ObjectInfo?> FindAsync(string key, CancellationToken cancellation)
    {
        while (true)
        {
            for (; _at < _page?.Objects.Count; _at++)
            {
                if (string.CompareOrdinal(_page.Objects[_at].Key, key) is >= 0 and int order)
                    return order == 0 ? _page.Objects[_at] : null;
            }

            if (_page is { NextPageToken: null })
                return null;
            await (throttle?.Invoke() ?? Task.CompletedTask);
            (_page, _at) = ((await store.ListAsync(prefix, _page?.NextPageToken, cancellation)).OrThrow(), 0);
        }
    }
}
