using System.Text;
using Broker.Model;

namespace Broker.Tiering.Stores;

/// <summary>Objects in memory, which outlive the stores that share them. Tests may change them directly.</summary>
internal sealed class MemoryBucket(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, (byte[] Data, DateTimeOffset Modified)> _objects =
        new(StringComparer.Ordinal);

    /// <summary>Lists keys in the order of their hashes, as an S3 directory bucket may.</summary>
    public bool IsUnordered { get; set; }

    /// <summary>In ordinal order.</summary>
    public IReadOnlyList<string> Keys
    {
        get
        {
            lock (_gate)
                return [.. _objects.Keys];
        }
    }

    /// <summary>The stored array itself, or null.</summary>
    public byte[]? Find(string key)
    {
        lock (_gate)
            return _objects.GetValueOrDefault(key).Data;
    }

    public void Set(string key, byte[] data)
    {
        lock (_gate)
            _objects[key] = (data, time.GetUtcNow());
    }

    /// <summary>Stores the data unless the key exists, and returns what the key holds.</summary>
    public byte[] GetOrAdd(string key, byte[] data)
    {
        lock (_gate)
            return _objects.TryAdd(key, (data, time.GetUtcNow())) ? data : _objects[key].Data;
    }

    public bool Remove(string key)
    {
        lock (_gate)
            return _objects.Remove(key);
    }

    public ObjectInfo? Describe(string key)
    {
        lock (_gate)
        {
            return _objects.TryGetValue(key, out (byte[] Data, DateTimeOffset Modified) found)
                ? new ObjectInfo(key, found.Data.Length, found.Modified)
                : null;
        }
    }

    public ObjectPage List(string prefix, string after)
    {
        uint start = RankOf(after);
        lock (_gate)
        {
            return ObjectPage.Of(
                from each in _objects
                where each.Key.StartsWith(prefix, StringComparison.Ordinal)
                let rank = RankOf(each.Key)
                where after == "" || (rank != start ? rank > start : string.CompareOrdinal(each.Key, after) > 0)
                orderby rank
                select new ObjectInfo(each.Key, each.Value.Data.Length, each.Value.Modified));
        }
    }

    private uint RankOf(string key) => IsUnordered ? Crc32C.Compute(Encoding.UTF8.GetBytes(key)) : 0;
}
