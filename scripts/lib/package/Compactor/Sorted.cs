using System.Collections;

namespace Compactor;

/// <summary>A stable sort. It sorts positions, so that every element type shares the sorting code.</summary>
internal abstract class Sorted<T>(IEnumerable<T> source) : IOrderedEnumerable<T>
{
    public IOrderedEnumerable<T> CreateOrderedEnumerable<TKey>(
        Func<T, TKey> keySelector, IComparer<TKey>? comparer, bool descending) =>
        new Sorted<T, TKey>(source, keySelector, comparer, descending, this);

    public IEnumerable<T> Smallest(int count)
    {
        if (count <= 0)
            yield break;
        T[] items = CompactLinq.ToArray(source);
        foreach (int position in Positions.Smallest(count, items.Length, Compare(items, Positions.InOrder)))
            yield return items[position];
    }

    public IEnumerator<T> GetEnumerator() => Smallest(int.MaxValue).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Compares two positions in the items, and leaves a tie to <paramref name="next"/>.</summary>
    public abstract Comparison<int> Compare(T[] items, Comparison<int> next);
}

/// <param name="previous">The order whose ties this one breaks.</param>
internal sealed class Sorted<T, TKey>(
    IEnumerable<T> source, Func<T, TKey> key, IComparer<TKey>? comparer, bool isDescending, Sorted<T>? previous)
    : Sorted<T>(source ?? throw new ArgumentNullException(nameof(source)))
{
    private readonly Func<T, TKey> _key = key ?? throw new ArgumentNullException(nameof(key));

    public override Comparison<int> Compare(T[] items, Comparison<int> next)
    {
        var keys = new TKey[items.Length];
        for (int i = 0; i < keys.Length; i++)
            keys[i] = _key(items[i]);
        return previous?.Compare(items, ByKey) ?? ByKey;

        int ByKey(int left, int right)
        {
            int result = comparer?.Compare(keys[left], keys[right])
                ?? Comparer<TKey>.Default.Compare(keys[left], keys[right]);
            return result == 0 ? next(left, right) : (result > 0) == isDescending ? -1 : 1;
        }
    }
}

internal static class Positions
{
    public static readonly Comparison<int> InOrder = (left, right) => left - right;

    /// <summary>The first <paramref name="count"/> of the positions below <paramref name="size"/>, sorted.</summary>
    public static int[] Smallest(int count, int size, Comparison<int> comparison)
    {
        int[] positions = [.. Enumerable.Range(0, Math.Min(count, size))];
        if (count < size)
        {
            // The heap evicts its largest position, so that a few of many need no full sort.
            var heap = new PriorityQueue<int, int>(count, Comparer<int>.Create((a, b) => comparison(b, a)));
            for (int i = 0; i < count; i++)
                heap.Enqueue(i, i);
            for (int i = count; i < size; i++)
                heap.EnqueueDequeue(i, i);
            for (int i = count - 1; i >= 0; i--)
                positions[i] = heap.Dequeue();
        }
        else
        {
            positions.AsSpan().Sort(comparison);
        }

        return positions;
    }
}
