using Broker.Interleaving;

namespace Broker.Client.SchemaRegistry.Tests.Threads;

public sealed class CacheRaceTests
{
    [Fact]
    public void Loads_race_with_refreshes_and_eviction() => Interleavings.Explore(seeds: 100, scenario: async run =>
    {
        TimeSpan age = TimeSpan.FromSeconds(1);
        int[] loading = new int[3];
        int overlaps = 0;
        LoadingCache<int, int> cache = new(new() { CacheCapacity = 2, Time = run.Time }, LoadAsync, age);

        await Task.WhenAll(run.Start(ReadAsync), run.Start(ReadAsync), run.Start(() => run.Time.Advance(age)));
        run.WaitUntilIdle();

        Assert.Equal((2, 0), (cache.Count, overlaps));

        async Task ReadAsync()
        {
            for (int key = 0; key < loading.Length; key++)
                Assert.Equal(-key, await cache.GetAsync(key, CancellationToken.None));
        }

        async Task<int> LoadAsync(int key)
        {
            Interlocked.Add(ref overlaps, Interlocked.Increment(ref loading[key]) - 1);
            await Task.Yield();
            Interlocked.Decrement(ref loading[key]);
            return -key;
        }
    });
}
