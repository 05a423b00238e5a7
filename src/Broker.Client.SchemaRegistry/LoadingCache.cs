using System.Collections.Concurrent;

namespace Broker.Client.SchemaRegistry;

/// <summary>
/// A bounded cache that loads each missing key once, however many callers wait for it. Failures are not kept, and a
/// caller's cancellation does not stop a load. A hit takes no lock. Thread-safe.
/// </summary>
/// <param name="options">The capacity and the clock.</param>
/// <param name="load">Loads a key's value.</param>
/// <param name="refreshAfter">An older value is loaded again in the background, and used until that succeeds.</param>
internal sealed class LoadingCache<TKey, TValue>(
    SchemaRegistryOptions options, Func<TKey, Task<TValue>> load, TimeSpan? refreshAfter = null)
    where TKey : notnull
{
    private readonly ConcurrentDictionary<TKey, Entry> _loaded = [];
    private readonly Lock _lock = new();
    private readonly Dictionary<TKey, Task<TValue>> _loading = [];
    private readonly Queue<TKey> _evictionOrder = [];

    public int Count => _loaded.Count;

    public ValueTask<TValue> GetAsync(TKey key, CancellationToken token)
    {
        if (!_loaded.TryGetValue(key, out Entry? entry))
            return new(StartLoad(key, stale: null).WaitAsync(token));
        entry.IsUsed = true;
        if (refreshAfter is { } age && options.Time.GetElapsedTime(entry.CheckedAt) >= age)
        {
            entry.CheckedAt = options.Time.GetTimestamp();
            _ = StartLoad(key, entry);
        }

        return new(entry.Value);
    }

    private Task<TValue> StartLoad(TKey key, Entry? stale)
    {
        TaskCompletionSource<TValue> result = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (_loaded.TryGetValue(key, out Entry? entry) && entry != stale)
                return Task.FromResult(entry.Value);
            if (!_loading.TryAdd(key, result.Task))
                return _loading[key];
        }

        _ = LoadAsync(key, result);
        return result.Task;
    }

    private async Task LoadAsync(TKey key, TaskCompletionSource<TValue> result)
    {
        try
        {
            TValue value = await load(key).ConfigureAwait(false);
            lock (_lock)
            {
                Add(key, value);
                _loading.Remove(key);
            }

            result.SetResult(value);
        }
        catch (Exception e)
        {
            lock (_lock)
                _loading.Remove(key);
            result.SetException(e);
            _ = result.Task.Exception; // every caller may have stopped waiting
        }
    }

    private void Add(TKey key, TValue value)
    {
        if (!_loaded.ContainsKey(key))
        {
            if (_evictionOrder.Count >= options.CacheCapacity)
                Evict();
            _evictionOrder.Enqueue(key);
        }

        _loaded[key] = new(value) { CheckedAt = options.Time.GetTimestamp() };
    }

    /// <summary>Removes the oldest entry that was not used since the last eviction passed it.</summary>
    private void Evict()
    {
        TKey oldest = _evictionOrder.Dequeue();
        for (int left = _evictionOrder.Count; left > 0 && _loaded[oldest].IsUsed; left--)
        {
            _loaded[oldest].IsUsed = false;
            _evictionOrder.Enqueue(oldest);
            oldest = _evictionOrder.Dequeue();
        }

        _loaded.TryRemove(oldest, out _);
    }

    // Races on the two properties cost at most an early eviction or refresh.
    private sealed class Entry(TValue value)
    {
        public TValue Value => value;

        public bool IsUsed { get; set; }

        public long CheckedAt { get; set; }
    }
}
