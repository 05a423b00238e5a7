using System.ComponentModel;
using System.Text.Json.Serialization;
using Broker.HttpApi.Pipeline;

namespace Broker.HttpApi;

/// <summary>Pages by key, so that items which come and go between requests shift no others.</summary>
internal static class Paging
{
    private const int DefaultLimit = 100;
    private const int MaxLimit = 1000;

    /// <param name="keyOf">Unique, and ordered by ordinal comparison.</param>
    public static Page<T> Of<T>(
        IEnumerable<T> items, Func<T, string> keyOf, string? after, int? limit, bool descending = false)
    {
        int size = SizeOf(limit);
        Comparer<string> order = Comparer<string>.Create(
            (left, right) => descending ? string.CompareOrdinal(right, left) : string.CompareOrdinal(left, right));
        (string Key, T Item)[] all = [.. items.Select(item => (keyOf(item), item))];
        (string Key, T Item)[] rest =
        [
            .. all.Where(each => after is null || order.Compare(each.Key, after) > 0)
                .OrderBy(each => each.Key, order).Take(size + 1),
        ];
        string? next = rest.Length > size ? rest[size - 1].Key : null;
        return new Page<T>([.. rest.Take(size).Select(each => each.Item)], all.Length, next);
    }

    public static int SizeOf(int? limit) => Inputs.InRange("limit", limit ?? DefaultLimit, 1, MaxLimit);

    public static string KeyOf(string topic, int partition) => FormattableString.Invariant($"{topic},{partition:D10}");

    public static bool Matches(string name, string? search) =>
        name.Contains(search ?? "", StringComparison.OrdinalIgnoreCase);
}

/// <param name="Total">The number of items on all pages.</param>
/// <param name="Next">The value of <c>after</c> for the next page; null on the last.</param>
internal sealed record Page<T>(IReadOnlyList<T> Items, int Total, string? Next)
{
    [Description("If the list combines the brokers' reports: the brokers that did not respond.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int[]? Unavailable { get; init; }

    public Page<TResult> Select<TResult>(Func<T, TResult> map) =>
        new([.. Items.Select(map)], Total, Next) { Unavailable = Unavailable };
}
