using Broker.Metadata;
using Broker.Model;
using Broker.Tiering.Stores;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Tiering.Tests.Stores;

public sealed class StoreOwnershipTests
{
    private readonly FakeTimeProvider _storeClock = new();
    private readonly MemoryBucket _bucket;

    public StoreOwnershipTests() => _bucket = new MemoryBucket(_storeClock);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Of_two_clusters_that_start_together_one_may_write()
    {
        await using ClaimingCluster first = new(_bucket), second = new(_bucket);
        await ClaimingCluster.UntilAsync(() => first.Ownership.IsOwner || second.Ownership.IsOwner);
        (ClaimingCluster owner, ClaimingCluster other) = first.Ownership.IsOwner ? (first, second) : (second, first);
        await other.UntilRefusedAsync($"belongs to cluster {owner.Image.ClusterId}");

        Assert.Equal((StoreStatus.Ok, StoreStatus.NotOwner), (await owner.PutAsync("a"), await other.PutAsync("b")));
        Assert.Equal(StoreStatus.NotOwner, (await other.Store.DeleteAsync("a", Token)).Status);
        Assert.True((await other.Store.GetAsync("a", Token)).IsOk);
        Assert.Null(_bucket.Find("b"));
    }

    [Fact]
    public async Task A_copy_that_takes_over_fences_the_original_at_its_next_write()
    {
        await using ClaimingCluster original = new(_bucket);
        await original.UntilOwnerAsync();
        await using ClaimingCluster copy = new(_bucket, original.Image);
        await copy.UntilOwnerAsync();

        Assert.Equal(StoreStatus.Ok, await copy.PutAsync("a"));
        Assert.Equal(StoreStatus.NotOwner, (await original.Store.DeleteAsync("a", Token)).Status);
        Assert.Equal(StoreStatus.NotOwner, await original.PutAsync("b"));
        Assert.Contains("another copy of this cluster", original.Ownership.Problem);
        Assert.NotNull(_bucket.Find("a"));
    }

    [Fact]
    public async Task An_outdated_copy_is_refused_until_the_prefix_is_transferred()
    {
        ClusterImage old = await RunOnceAsync(null);
        await RunOnceAsync(old);

        await using ClaimingCluster copy = new(_bucket, old);
        await copy.UntilRefusedAsync($"claim --cluster={old.ClusterId}");
        (await StoreOwnership.TransferAsync(new MemoryStore(_bucket), old.ClusterId, Token)).ThrowIfFailed();
        await copy.UntilOwnerAsync();
    }

    [Fact]
    public async Task A_write_during_a_transfer_is_not_acknowledged()
    {
        await using ClaimingCluster old = new(_bucket);
        await old.UntilOwnerAsync();
        ClusterImage restored = old.Image with { ClusterId = ClusterId.New(new Random(1)) };

        (await StoreOwnership.TransferAsync(new MemoryStore(_bucket), restored.ClusterId, Token)).ThrowIfFailed();

        Assert.Equal(StoreStatus.NotOwner, await old.PutAsync("a"));
        await using ClaimingCluster successor = new(_bucket, restored);
        await successor.UntilOwnerAsync();
    }

    [Fact]
    public async Task A_write_to_a_prefix_that_has_just_become_empty_is_not_acknowledged()
    {
        await using ClaimingCluster cluster = new(_bucket, await RunOnceAsync(null));
        await cluster.UntilOwnerAsync();
        foreach (string key in _bucket.Keys)
            _bucket.Remove(key);

        Assert.Equal(StoreStatus.NotOwner, await cluster.PutAsync("a"));
        Assert.Equal(StoreStatus.NotOwner, (await cluster.Ownership.RequireAsync(Token)).Status);
    }

    [Fact]
    public async Task A_recovered_cluster_with_the_latest_claim_continues()
    {
        ClusterImage image = await RunOnceAsync(null);
        ClusterId successor = ClusterLineage.Successor(image.ClusterId, [new BrokerId(1)]);

        await RunOnceAsync(image with { ClusterId = successor });

        Assert.Equal(successor, (await StoreOwnership.ReadAsync(new MemoryStore(_bucket), Token)).OrThrow()!.Cluster);
    }

    [Fact]
    public async Task Errors_and_lost_responses_do_not_cost_the_prefix()
    {
        var faults = new StoreFaults { ErrorRate = 0.05, LostResponseRate = 0.1 };
        ClusterImage? image = null;
        for (int run = 0; run < 12; run++)
            image = await RunOnceAsync(image, faults);

        Assert.Equal(13, image!.RemoteStorageClaim!.Generation);
    }

    [Fact]
    public async Task A_claim_that_was_committed_but_not_stored_is_completed_after_a_restart()
    {
        ClusterImage image = await RunOnceAsync(await RunOnceAsync(null));
        _bucket.Remove(OwnerObjects.KeyOf(3));

        Assert.Equal(4, (await RunOnceAsync(image)).RemoteStorageClaim!.Generation);
    }

    [Fact]
    public async Task A_claim_that_no_majority_has_read_allows_no_write_and_is_stored_only_once()
    {
        MemoryBucket other = new(_storeClock);
        ClusterImage? image = null;
        foreach (MemoryBucket directory in (MemoryBucket[])[_bucket, other, _bucket])
        {
            int checks = 0;
            await using ClaimingCluster leader = new(directory, image, missing: () => [new(2 + checks++)]);
            await ClaimingCluster.UntilAsync(() => checks > 1);
            Assert.False(leader.Ownership.IsOwner);
            image = leader.Image;
        }

        Assert.NotEqual(_bucket.Find(OwnerObjects.KeyOf(1)), other.Find(OwnerObjects.KeyOf(1)));
        await RunOnceAsync(image);
    }

    [Fact]
    public async Task Old_claims_are_pruned()
    {
        ClusterImage? image = null;
        for (int run = 0; run < 5; run++)
        {
            image = await RunOnceAsync(image);
            _storeClock.Advance(TimeSpan.FromHours(1));
        }

        Assert.Equal([OwnerObjects.KeyOf(5), OwnerObjects.KeyOf(6)], _bucket.Keys);
    }

    [Fact]
    public async Task An_empty_prefix_a_corrupt_claim_and_an_old_feature_level_are_explained()
    {
        ClusterImage image = await RunOnceAsync(await RunOnceAsync(null));
        await using ClaimingCluster moved = new(new MemoryBucket(_storeClock), image);
        await moved.UntilRefusedAsync("lacks the objects that this cluster wrote");

        _bucket.Find(OwnerObjects.KeyOf(3))![^2] ^= 1;
        await using ClaimingCluster restarted = new(_bucket, image);
        await restarted.UntilRefusedAsync($"{OwnerObjects.KeyOf(3)}: it is corrupt");
    }

    [Fact]
    public async Task A_clone_reads_from_its_origin_and_never_changes_it()
    {
        _bucket.Set("old", [1]);
        var own = new MemoryStore(new MemoryBucket(_storeClock));
        using var clone = new OriginStore(own, url => new MemoryStore(_bucket, url));
        Assert.Equal(StoreStatus.NotFound, (await clone.GetAsync("old", Token)).Status);

        (await StoreOwnership.SetOriginAsync(own, "s3://bucket/original", Token)).ThrowIfFailed();
        (await clone.PutAsync("new", new byte[2], Token)).ThrowIfFailed();
        (await clone.DeleteAsync("old", Token)).ThrowIfFailed();

        Assert.Equal([1], (await clone.GetAsync("old", Token)).OrThrow());
        Assert.Equal(["old"], _bucket.Keys);
        Assert.Equal(StoreStatus.NotFound, (await clone.HeadAsync("neither", Token)).Status);

        // This origin has no claims, like one that was deleted.
        (await StoreOwnership.TransferAsync(own, ClusterId.New(new Random(1)), Token)).ThrowIfFailed();
        Assert.Equal(StoreStatus.NotOwner, (await clone.HeadAsync("topics/lost", Token)).Status);
        (await own.DeleteAsync(OwnerObjects.Origin, Token)).ThrowIfFailed();
        Assert.Equal(StoreStatus.NotFound, (await clone.HeadAsync("topics/lost", Token)).Status);
    }

    [Fact]
    public async Task A_store_that_ignores_conditional_writes_is_refused_until_it_honors_them()
    {
        var faults = new StoreFaults { IgnoresConditions = true };
        await using ClaimingCluster cluster = new(_bucket, null, faults);
        await cluster.UntilRefusedAsync("ignores conditional writes");
        Assert.Equal(StoreStatus.NotOwner, await cluster.PutAsync("k"));

        faults.Clear();
        await cluster.UntilOwnerAsync();
    }

    [Theory]
    [InlineData("topics/t/0/object")]
    [InlineData("backup/data/1/object")]
    public async Task Records_count_as_missing_only_if_their_prefix_is_there(string key)
    {
        using var store = new OriginStore(new MemoryStore(_bucket), _ => throw new InvalidOperationException());
        Assert.Equal(StoreStatus.NotOwner, (await store.GetAsync(key, Token)).Status);
        Assert.Contains("any mount", (await store.HeadAsync(key, Token)).Error);

        await RunOnceAsync(null);
        Assert.Equal(StoreStatus.NotFound, (await store.GetAsync(key, Token)).Status);
    }

    private async Task<ClusterImage> RunOnceAsync(ClusterImage? image, StoreFaults? faults = null)
    {
        await using ClaimingCluster cluster = new(_bucket, image, faults);
        await cluster.UntilOwnerAsync();
        return cluster.Image;
    }
}
