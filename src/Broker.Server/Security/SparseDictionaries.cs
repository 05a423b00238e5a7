using System.Collections.Immutable;

namespace Broker.Server.Security;

/// <summary>Updates immutable dictionaries that store no empty value.</summary>
internal static class SparseDictionaries
{
    /// <param name="empty">The value of an absent key. A result that equals it removes the key.</param>
    public static ImmutableDictionary<TKey, TValue> Updated<TKey, TValue>(
        this ImmutableDictionary<TKey, TValue> all, TKey key, TValue empty, Func<TValue, TValue> update)
        where TKey : notnull
    {
        TValue value = update(all.GetValueOrDefault(key, empty));
        return EqualityComparer<TValue>.Default.Equals(value, empty) ? all.Remove(key) : all.SetItem(key, value);
    }

    public static ImmutableDictionary<TKey, int> Counted<TKey>(
        this ImmutableDictionary<TKey, int> all, TKey key, int by)
        where TKey : notnull => all.Updated(key, 0, count => count + by);
}
