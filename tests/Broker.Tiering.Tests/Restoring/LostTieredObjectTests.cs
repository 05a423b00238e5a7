using Broker.Client;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Objects;
using Broker.Tiering.Restoring;
using Broker.Tiering.Stores;
using Broker.Tiering.Tests.Backups;
using Broker.Tiering.Tests.Sites;

namespace Broker.Tiering.Tests.Restoring;

[Trait("Tier", "Default")]
public sealed class LostTieredObjectTests : IDisposable
{
    private static readonly RestoreRequest Forced = new() { Force = true };

    private readonly BackupSite _site = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_broker_finishes_without_consent_once_one_has_found_a_loss()
    {
        string key = await WriteAsync();
        _site.Corrupt(key);

        // Only a download finds this loss, but the second broker learns of it.
        await AssertRefusedAsync(1, Forced with { VerifiesTiered = true });
        await AssertRefusedAsync(2, Forced);
        await AssertRefusedAsync(1, Forced);
        Assert.Equal(key, Assert.Single((await RunAsync(2, Forced with { AcceptsLoss = true })).Losses).Keys[0]);

        _site.Corrupt(key);
        Assert.Empty((await RunAsync(1, Forced)).Losses);

        async Task AssertRefusedAsync(int broker, RestoreRequest request)
        {
            var refused = await Assert.ThrowsAsync<BackupException>(() => RunAsync(broker, request));
            Assert.Contains(key, refused.Message);
            Assert.Contains("--accept-data-loss", refused.Message);
            Assert.False((await _site.PlanAsync("new", broker, 2, request)).IsComplete);
        }
    }

    [Fact]
    public async Task A_check_that_cannot_finish_fails_the_restore_unless_losses_are_accepted()
    {
        using var store = new LaggingRegionStore(_site.Open(BackupSite.Bucket), (await WriteAsync()).Equals);
        RestoreRequest request = Forced with { VerifiesTiered = true };

        await Assert.ThrowsAsync<StoreException>(() => RunAsync(1, request, store));

        Assert.True((await RunAsync(1, request with { AcceptsLoss = true }, store)).IsHistoryUnchecked);
    }

    public void Dispose() => _site.Dispose();

    /// <summary>Returns the key of the only tiered object.</summary>
    private async Task<string> WriteAsync()
    {
        await using (TestCluster old = await _site.StartAsync("old", 1))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await ClusterRestoreTests.CreateAsync(old, "orders", ("remote.storage.enable", "true"));
            await using var producer = client.CreateProducer<string, string>();
            await producer.SendAsync("orders", "k", "v", Token);
            await _site.NextTieredPointAsync("orders", 1);
        }

        return (await _site.Archive.Store.ListAllAsync("topics/", Token)).OrThrow()
            .Single(each => RemoteKeys.Parse(each.Key) is not null).Key;
    }

    private async Task<ClusterRestore> RunAsync(int broker, RestoreRequest request, IObjectStore? store = null)
    {
        ClusterRestore restore = await _site.PlanAsync("new", broker, 2, request, store ?? _site.Archive.Store);
        await restore.RunAsync(_ => { }, null, Token);
        return restore;
    }
}
