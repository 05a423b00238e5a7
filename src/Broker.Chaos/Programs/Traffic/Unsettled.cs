namespace Broker.Chaos.Programs.Traffic;

/// <summary>Messages without an outcome, by offset or tag. At its limit it forgets the lowest.</summary>
internal sealed class Unsettled<T>
{
    private const int Limit = 100_000;

    private readonly SortedSet<long> _keys = [];
    private readonly Dictionary<long, T> _values = [];

    public void Add(long key, T value)
    {
        _keys.Add(key);
        _values[key] = value;
        if (_values.Count > Limit)
            Find(_keys.Min, _keys.Min, removes: true);
    }

    /// <summary>The values in an inclusive range, in order.</summary>
    public T[] Find(long first, long last, bool removes)
    {
        long[] keys = first > last ? [] : [.. _keys.GetViewBetween(first, last)];
        T[] found = Array.ConvertAll(keys, key => _values[key]);
        foreach (long key in removes ? keys : [])
        {
            _keys.Remove(key);
            _values.Remove(key);
        }

        return found;
    }
}
