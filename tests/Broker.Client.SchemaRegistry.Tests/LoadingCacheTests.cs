using Microsoft.Extensions.Time.Testing;

namespace Broker.Client.SchemaRegistry.Tests;

public sealed class LoadingCacheTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Callers_share_one_load_which_a_cancellation_does_not_stop_and_a_failure_is_not_kept()
    {
        List<TaskCompletionSource<string>> loads = [];
        LoadingCache<int, string> cache = new(new(), _ =>
        {
            loads.Add(new());
            return loads[^1].Task;
        });
        using CancellationTokenSource cancel = new();
        Task<string> cancelled = cache.GetAsync(1, cancel.Token).AsTask(), failed = cache.GetAsync(1, Token).AsTask();

        await cancel.CancelAsync();
        Assert.Single(loads).SetException(new IOException());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await Assert.ThrowsAsync<IOException>(() => failed);
        Task<string> again = cache.GetAsync(1, Token).AsTask();
        loads[1].SetResult("one");

        Assert.Equal(("one", "one", 2), (await again, await cache.GetAsync(1, Token), loads.Count));
    }

    [Fact]
    public async Task A_flood_of_keys_stays_within_the_capacity_and_spares_the_key_in_use()
    {
        List<int> loaded = [];
        LoadingCache<int, int> cache = new(new() { CacheCapacity = 4 }, key =>
        {
            loaded.Add(key);
            return Task.FromResult(key);
        });

        for (int key = 1; key <= 100; key++)
            Assert.Equal((0, key), (await cache.GetAsync(0, Token), await cache.GetAsync(key, Token)));

        Assert.Equal((4, 101), (cache.Count, loaded.Count));
    }

    [Fact]
    public async Task An_old_value_is_used_until_a_refresh_succeeds()
    {
        FakeTimeProvider time = new();
        int loads = 0;
        LoadingCache<int, int> cache = new(
            new() { Time = time },
            _ => ++loads == 2 ? Task.FromException<int>(new IOException()) : Task.FromResult(loads),
            TimeSpan.FromMinutes(1));
        List<int> seen = [];

        for (int step = 0; step < 6; step++)
        {
            seen.Add(await cache.GetAsync(0, Token));
            time.Advance(TimeSpan.FromSeconds(30));
        }

        Assert.Equal([1, 1, 1, 1, 1, 3], seen);
    }
}
