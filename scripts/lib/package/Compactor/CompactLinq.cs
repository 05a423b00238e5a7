using System.Collections;
using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Compactor;

/// <summary>
/// The LINQ operators that the native executable calls instead of those of <see cref="Enumerable"/>, with the same
/// results. The framework's iterators have virtual methods that fuse them with other operators, so that one call
/// compiles most of LINQ for its element type. These compile only what is called.
/// </summary>
public static class CompactLinq
{
    public static IEnumerable<TResult> Select<T, TResult>(IEnumerable<T> source, Func<T, TResult> selector)
    {
        ArgumentNullException.ThrowIfNull(source);
        ArgumentNullException.ThrowIfNull(selector);
        return new Projection<T, TResult>(source, selector);
    }

    public static IEnumerable<TResult> Select<T, TResult>(ImmutableArray<T> source, Func<T, TResult> selector) =>
        Select(ArrayOf(source), selector);

    public static IEnumerable<T> Where<T>(IEnumerable<T> source, Func<T, bool> predicate)
    {
        ArgumentNullException.ThrowIfNull(source);
        ArgumentNullException.ThrowIfNull(predicate);
        return Iterate(source, predicate);

        static IEnumerable<T> Iterate(IEnumerable<T> source, Func<T, bool> predicate)
        {
            foreach (T item in source)
            {
                if (predicate(item))
                    yield return item;
            }
        }
    }

    public static IEnumerable<T> Where<T>(ImmutableArray<T> source, Func<T, bool> predicate) =>
        Where(ArrayOf(source), predicate);

    public static IEnumerable<TResult> SelectMany<T, TResult>(
        IEnumerable<T> source, Func<T, IEnumerable<TResult>> selector)
    {
        ArgumentNullException.ThrowIfNull(source);
        ArgumentNullException.ThrowIfNull(selector);
        return Iterate(source, selector);

        static IEnumerable<TResult> Iterate(IEnumerable<T> source, Func<T, IEnumerable<TResult>> selector)
        {
            foreach (T item in source)
            {
                foreach (TResult result in selector(item))
                    yield return result;
            }
        }
    }

    public static IEnumerable<T> Take<T>(IEnumerable<T> source, int count) =>
        source is Sorted<T> sorted ? sorted.Smallest(count) : source.Take(count);

    public static IEnumerable<IGrouping<TKey, T>> GroupBy<T, TKey>(IEnumerable<T> source, Func<T, TKey> key) =>
        GroupBy(source, key, static item => item);

    public static IEnumerable<IGrouping<TKey, TElement>> GroupBy<T, TKey, TElement>(
        IEnumerable<T> source, Func<T, TKey> key, Func<T, TElement> element)
    {
        ArgumentNullException.ThrowIfNull(source);
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(element);
        return Iterate(source, key, element);

        static IEnumerable<IGrouping<TKey, TElement>> Iterate(
            IEnumerable<T> source, Func<T, TKey> key, Func<T, TElement> element)
        {
            foreach (IGrouping<TKey, TElement> group in source.ToLookup(key, element))
                yield return group;
        }
    }

    public static IOrderedEnumerable<T> OrderBy<T, TKey>(IEnumerable<T> source, Func<T, TKey> key) =>
        new Sorted<T, TKey>(source, key, null, isDescending: false, null);

    public static IOrderedEnumerable<T> OrderBy<T, TKey>(
        IEnumerable<T> source, Func<T, TKey> key, IComparer<TKey>? comparer) =>
        new Sorted<T, TKey>(source, key, comparer, isDescending: false, null);

    public static IOrderedEnumerable<T> OrderByDescending<T, TKey>(IEnumerable<T> source, Func<T, TKey> key) =>
        new Sorted<T, TKey>(source, key, null, isDescending: true, null);

    public static T[] ToArray<T>(IEnumerable<T> source)
    {
        ArgumentNullException.ThrowIfNull(source);
        if (source is Projection<T> projection && projection.TryToArray() is { } projected)
            return projected;
        if (source is ICollection<T> collection)
        {
            int size = collection.Count;
            if (size == 0)
                return [];
            var copy = new T[size];
            collection.CopyTo(copy, 0);
            return copy;
        }

        T[] items = [];
        int count = 0;
        foreach (T item in source)
        {
            if (count == items.Length)
                Array.Resize(ref items, Math.Max(4, checked(2 * count)));
            items[count++] = item;
        }

        Array.Resize(ref items, count);
        return items;
    }

    // Length throws for a default array, as the framework's operators do.
    private static T[] ArrayOf<T>(ImmutableArray<T> source) =>
        source.Length == 0 ? [] : ImmutableCollectionsMarshal.AsArray(source)!;

    private abstract class Projection<TResult>
    {
        /// <returns>Null if the source is not a list, so that the size is unknown.</returns>
        public abstract TResult[]? TryToArray();
    }

    private sealed class Projection<T, TResult>(IEnumerable<T> source, Func<T, TResult> selector)
        : Projection<TResult>, IEnumerable<TResult>
    {
        public IEnumerator<TResult> GetEnumerator()
        {
            foreach (T item in source)
                yield return selector(item);
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

        public override TResult[]? TryToArray()
        {
            if (source is not IList<T> list)
                return null;
            int size = list.Count;
            TResult[] results = size == 0 ? [] : new TResult[size];
            for (int i = 0; i < results.Length; i++)
                results[i] = selector(list[i]);
            return results;
        }
    }
}
