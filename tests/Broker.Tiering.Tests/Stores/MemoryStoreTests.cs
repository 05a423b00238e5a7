using Broker.Tiering.Stores;

namespace Broker.Tiering.Tests.Stores;

public sealed class MemoryStoreTests : StoreConformance
{
    private readonly Dictionary<string, MemoryBucket> _buckets = [];

    private protected override IObjectStore Open(string prefix)
    {
        _buckets.TryAdd(prefix, new MemoryBucket(TimeProvider.System));
        return new MemoryStore(_buckets[prefix]);
    }
}
