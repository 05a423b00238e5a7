namespace Broker.Storage;

/// <summary>
/// Keeps a bounded number of objects for reuse, with a lock for each stripe of threads. A thread turns to other stripes
/// when its own is empty or full, because objects are often returned by another thread than took them. Thread-safe.
/// </summary>
internal sealed class StripedPool<T>
    where T : class
{
    private readonly Stripe[] _stripes;

    /// <param name="capacity">The most objects that are kept.</param>
    public StripedPool(int capacity)
        : this(capacity, Stripes.Count)
    {
    }

    internal StripedPool(int capacity, int stripes) =>
        _stripes = [.. Enumerable.Range(0, stripes).Select(i => new Stripe((int)(((long)capacity + i) / stripes)))];

    /// <summary>Returns null if the pool is empty.</summary>
    public T? TryTake()
    {
        int first = Stripes.First(_stripes.Length);
        for (int i = 0; i < _stripes.Length; i++)
        {
            if (_stripes[(first + i) % _stripes.Length].TryTake() is { } item)
                return item;
        }

        return null;
    }

    /// <summary>Returns false if the pool is full.</summary>
    public bool TryAdd(T item)
    {
        int first = Stripes.First(_stripes.Length);
        for (int i = 0; i < _stripes.Length; i++)
        {
            if (_stripes[(first + i) % _stripes.Length].TryAdd(item))
                return true;
        }

        return false;
    }

    /// <summary>Removes the objects that were not needed since the previous call.</summary>
    internal void Trim(Action<T> discard)
    {
        foreach (Stripe stripe in _stripes)
        {
            for (int unused = stripe.CountUnused(); unused > 0 && stripe.TryTake() is { } item; unused--)
                discard(item);
        }
    }

    private sealed class Stripe(int capacity)
    {
        private readonly Lock _gate = new();
        private T?[] _kept = [];
        private int _count;
        private int _lowestCount;

        public T? TryTake()
        {
            if (Volatile.Read(ref _count) == 0)
                return null;
            lock (_gate)
            {
                if (_count == 0)
                    return null;
                T? item = _kept[--_count];
                _kept[_count] = null;
                _lowestCount = Math.Min(_lowestCount, _count);
                return item;
            }
        }

        public bool TryAdd(T item)
        {
            if (Volatile.Read(ref _count) == capacity)
                return false;
            lock (_gate)
            {
                if (_count == capacity)
                    return false;
                if (_count == _kept.Length)
                    Array.Resize(ref _kept, Math.Max(4, _count * 2));
                _kept[_count++] = item;
                return true;
            }
        }

        public int CountUnused()
        {
            lock (_gate)
            {
                int unused = _lowestCount;
                _lowestCount = _count;
                if (_count == 0)
                    _kept = [];
                return unused;
            }
        }
    }
}
