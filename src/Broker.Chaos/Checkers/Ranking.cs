namespace Broker.Chaos.Checkers;

internal static class Ranking
{
    private const int Batch = 10_000;

    /// <summary>Like <c>OrderBy</c> and <c>Take</c>, but without holding all items at once.</summary>
    public static List<T> Smallest<T, TKey>(this IEnumerable<T> items, int count, Func<T, TKey> key) =>
        items.Chunk(Batch).Aggregate(new List<T>(), (best, more) => [.. best.Concat(more).OrderBy(key).Take(count)]);
}
