using Broker.HttpApi.Pipeline;

namespace Broker.HttpApi;

/// <summary>Pages by key, so that items which come and go between requests shift no others.</summary>
internal static class Paging
{
    private const int DefaultLimit = 100;
    private const int MaxLimit = 1000;

    /// <param name="keyOf">Unique, and ordered by ordinal comparison.</param>
    public static Page<T> Of<T>(IEnumerable<T> items, Func<T, string> keyOf, string? after, int? limit)
    {
        int size = Inputs.InRange("limit", limit ?? DefaultLimit, 1, MaxLimit);
        (string Key, T Item)[] all = [.. items.Select(item => (keyOf(item), item))];
        (string Key, T Item)[] rest =
        [
            .. all.Where(each => after is null || string.CompareOrdinal(each.Key, after) > 0)
                .OrderBy(each => each.Key, StringComparer.Ordinal).Take(size + 1),
        ];
        string? next = rest.Length > size ? rest[size - 1].Key : null;
        return new Page<T>([.. rest.Take(size).Select(each => each.Item)], all.Length, next);
    }

    public static string KeyOf(string topic, int partition) => FormattableString.Invariant($"{topic},{partition:D10}");

    public static bool Matches(string name, string? search) =>
        name.Contains(search ?? "", StringComparison.OrdinalIgnoreCase);
}

/// <param name="Total">The number of items on all pages.</param>
/// <param name="Next">The value of <c>after</c> for the next page; null on the last.</param>
internal sealed record Page<T>(IReadOnlyList<T> Items, int Total, string? Next)
{
    public Page<TResult> Select<TResult>(Func<T, TResult> map) => new([.. Items.Select(map)], Total, Next);
}
