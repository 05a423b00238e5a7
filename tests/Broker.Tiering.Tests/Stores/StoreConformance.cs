using Broker.Tiering.Stores;

namespace Broker.Tiering.Tests.Stores;

/// <summary>What every store must do. Each test has a prefix of its own.</summary>
public abstract class StoreConformance
{
    private readonly string _prefix = $"p{Guid.NewGuid():N}";

    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_object_is_read_back_replaced_and_deleted()
    {
        using IObjectStore store = Open(_prefix);
        byte[] large = Bytes(5 << 20);
        Assert.Equal(StoreResult.Ok, await store.PutAsync("a/b=1/c.log", large.AsMemory(3), Token));
        Assert.True((await store.GetAsync("a/b=1/c.log", Token)).OrThrow().AsSpan().SequenceEqual(large.AsSpan(3)));

        (await store.PutAsync("a/b=1/c.log", Bytes(7), Token)).ThrowIfFailed();
        ObjectInfo info = (await store.HeadAsync("a/b=1/c.log", Token)).OrThrow();
        Assert.Equal(("a/b=1/c.log", 7), (info.Key, info.Size));
        Assert.InRange(info.Modified, DateTimeOffset.UtcNow.AddMinutes(-20), DateTimeOffset.UtcNow.AddMinutes(20));

        (await store.DeleteAsync("a/b=1/c.log", Token)).ThrowIfFailed();
        Assert.Equal(StoreStatus.NotFound, (await store.GetAsync("a/b=1/c.log", Token)).Status);
        Assert.Empty(await KeysAsync(store, ""));
    }

    [Fact]
    public async Task A_missing_object_is_named()
    {
        using IObjectStore store = Open(_prefix);
        StoreResult[] results =
        [
            (await store.GetAsync("no/such", Token)).Outcome,
            (await store.GetRangeAsync("no/such", 5, 5, Token)).Outcome,
            (await store.GetPooledAsync("no/such", 5, 5, Token)).Outcome,
            (await store.HeadAsync("no/such", Token)).Outcome,
        ];
        Assert.All(results, result => Assert.Equal(StoreStatus.NotFound, result.Status));
        Assert.All(results, result => Assert.Contains($"{store.Url}/no/such", result.Error));
        Assert.Equal(StoreResult.Ok, await store.DeleteAsync("no/such", Token));
    }

    [Theory]
    [InlineData(100, 0, 100)]
    [InlineData(100, 10, 1)]
    [InlineData(100, 90, 50)]
    [InlineData(100, 100, 5)]
    [InlineData(100, 500, 5)]
    [InlineData(0, 0, 5)]
    public async Task A_range_ends_with_the_object(int size, int offset, int length)
    {
        using IObjectStore store = Open(_prefix);
        byte[] data = Bytes(size);
        (await store.PutAsync("k", data, Token)).ThrowIfFailed();
        Assert.Equal(data.Skip(offset).Take(length), (await store.GetRangeAsync("k", offset, length, Token)).OrThrow());
        Assert.Equal(
            data.Skip(offset).Take(length),
            (await store.GetPooledAsync("k", offset, length, Token)).OrThrow().Memory.ToArray());
        Assert.Equal(data, (await store.GetAsync("k", Token)).OrThrow());
    }

    [Fact]
    public async Task Of_concurrent_creations_one_succeeds_and_can_be_repeated()
    {
        using IObjectStore first = Open(_prefix), second = Open(_prefix);
        for (int round = 0; round < 3; round++)
        {
            string key = $"race/{round}";
            StoreResult[] results = await Task.WhenAll(Enumerable.Range(1, 8).Select(
                size => (size % 2 == 0 ? first : second).CreateAsync(key, Bytes(size), Token)));

            Assert.Equal(7, results.Count(result => result.Status == StoreStatus.AlreadyExists));
            byte[] winner = Bytes(Array.FindIndex(results, result => result.IsOk) + 1);
            Assert.Equal(winner, (await first.GetAsync(key, Token)).OrThrow());
            Assert.True((await second.CreateAsync(key, winner, Token)).IsOk);
        }
    }

    [Fact]
    public async Task A_listing_is_recursive_ordered_and_confined_to_the_prefix()
    {
        using IObjectStore store = Open(_prefix), neighbor = Open(_prefix + "x");
        string[] keys = ["a-1", "a.2", "a/1", "a/b/2", "a0", "b/1"];
        foreach (string key in Enumerable.Reverse(keys))
            (await store.PutAsync(key, Bytes(key.Length), Token)).ThrowIfFailed();
        (await neighbor.PutAsync("a/3", Bytes(1), Token)).ThrowIfFailed();

        List<ObjectInfo> all = (await store.ListAllAsync("", Token)).OrThrow();
        Assert.Equal(keys.Select(key => (key, (long)key.Length)), all.Select(each => (each.Key, each.Size)));
        Assert.Equal(keys[..5], await KeysAsync(store, "a"));
        Assert.Equal(keys[2..4], await KeysAsync(store, "a/"));
        Assert.Equal(keys[3..4], await KeysAsync(store, "a/b"));
        Assert.Empty(await KeysAsync(store, "c/"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_long_listing_has_pages()
    {
        using IObjectStore store = Open(_prefix);
        string[] keys = [.. Enumerable.Range(0, ObjectPage.MaxObjects + 5).Select(each => $"{each / 400}/{each:D4}")];
        await Parallel.ForEachAsync(
            keys, Token, async (key, token) => (await store.PutAsync(key, Bytes(1), token)).ThrowIfFailed());

        Assert.NotNull((await store.ListAsync("", null, Token)).OrThrow().NextPageToken);
        Assert.Equal(keys, await KeysAsync(store, ""));
    }

    [Theory]
    [InlineData("")]
    [InlineData("/a")]
    [InlineData("a//b")]
    [InlineData("../a")]
    [InlineData("a b")]
    public async Task An_invalid_key_is_refused(string key)
    {
        using IObjectStore store = Open(_prefix);
        await Assert.ThrowsAsync<ArgumentException>(() => store.PutAsync(key, Bytes(1), Token));
        await Assert.ThrowsAsync<ArgumentException>(() => store.GetAsync(key, Token));
        await Assert.ThrowsAsync<ArgumentException>(() => store.DeleteAsync(key, Token));
    }

    [Fact]
    public async Task The_access_test_passes_and_leaves_nothing()
    {
        using IObjectStore store = Open(_prefix);
        await AccessTest.RunAsync(store, new Random(1), Token);
        Assert.Empty(await KeysAsync(store, ""));
    }

    private protected abstract IObjectStore Open(string prefix);

    private protected static async Task<string[]> KeysAsync(IObjectStore store, string prefix) =>
        [.. (await store.ListAllAsync(prefix, Token)).OrThrow().Select(each => each.Key)];

    protected static byte[] Bytes(int count)
    {
        byte[] bytes = new byte[count];
        new Random(count).NextBytes(bytes);
        return bytes;
    }
}
