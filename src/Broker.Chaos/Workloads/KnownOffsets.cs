using System.Collections.Concurrent;

namespace Broker.Chaos.Workloads;

/// <summary>The highest offset of each key that anybody was told of. Any thread.</summary>
internal sealed class KnownOffsets
{
    private readonly ConcurrentDictionary<int, long> _highest = new();

    public void Note(int key, long offset) =>
        _highest.AddOrUpdate(key, offset, (_, known) => Math.Max(known, offset));

    /// <summary>What is known of some keys.</summary>
    public IReadOnlyDictionary<int, long> Of(IEnumerable<int> keys) =>
        keys.Where(_highest.ContainsKey).ToDictionary(key => key, key => _highest[key]);

    public IReadOnlyDictionary<int, long> ToDictionary() => new Dictionary<int, long>(_highest);
}
