using Broker.Client;
using Broker.Model;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Tests.Backups;

[Trait("Tier", "Default")]
public sealed class BackupServiceTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Old_points_and_deleted_topics_leave_the_bucket_and_a_lost_object_is_replaced()
    {
        using var site = new BackupSite();
        site.Settings["backup.retained.points"] = "2";
        await using TestCluster cluster = await site.StartAsync("old", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        await cluster.CreateTopicAsync("kept", 1, Token);
        var tiered = new Dictionary<string, string?> { ["remote.storage.enable"] = "true" };
        await cluster.CreateTopicAsync("deleted", new TopicSettings { Partitions = 1, Configs = tiered }, Token);
        await producer.SendAsync("kept", "k", "v", Token);
        await producer.SendAsync("deleted", "k", "v", Token);
        await BackupSite.UntilAsync("a tiered object", HasTieredObjectsAsync);
        BackupPoint first = await site.NextPointAsync();

        await client.Admin.DeleteTopicAsync("deleted", Token);
        BackupPoint second = await site.NextPointAsync();
        Assert.NotEmpty(first.Objects.Except(second.Objects));
        await UntilBucketHoldsOnlyTheLatestAsync();
        await BackupSite.UntilAsync("the tiered objects to go", async () => !await HasTieredObjectsAsync());
        Assert.Null(await site.Archive.FindPointAsync(first.Number, Token));

        BackupObject lost = second.Objects.First();
        (await site.Archive.Store.DeleteAsync(lost.Key, Token)).ThrowIfFailed();
        await BackupSite.UntilAsync("a new upload", async () => !(await site.NextPointAsync()).Objects.Contains(lost));
        await UntilBucketHoldsOnlyTheLatestAsync();

        async Task<bool> HasTieredObjectsAsync() =>
            (await site.Archive.Store.ListAllAsync("topics/", Token)).OrThrow().Count > 0;

        Task UntilBucketHoldsOnlyTheLatestAsync() => BackupSite.UntilAsync("the sweep", async () =>
        {
            BackupPoint latest = await site.NextPointAsync();
            var stored = (await site.Archive.Store.ListAllAsync(BackupObject.Prefix, Token)).OrThrow();
            return stored.Select(each => each.Key).ToHashSet().SetEquals(latest.Objects.Select(each => each.Key));
        });
    }

    [Fact]
    public async Task An_empty_cluster_that_claims_the_prefix_keeps_the_backups_of_the_lost_one()
    {
        using var site = new BackupSite();
        await using (TestCluster lost = await site.StartAsync("lost", 1))
        {
            await lost.CreateTopicAsync("orders", 1, Token);
            await site.NextPointAsync();
        }

        BackupPoint last = await site.Archive.ReadPointAsync(null, Token);
        await using TestCluster empty = await site.StartAsync("empty", 1);
        ClusterId id = empty[1].Node.Cluster!.Image.ClusterId;
        (await StoreOwnership.TransferAsync(site.Archive.Store, id, Token)).ThrowIfFailed();
        await BackupSite.UntilAsync("the cluster to own the prefix", async () =>
            (await StoreOwnership.ReadAsync(site.Archive.Store, Token)).OrThrow() is { IsTransfer: false });
        await BackupSite.UntilAsync("the refusal", () => Task.FromResult(
            empty[1].Node.Services!.Health.Current().Any(
                each => each.Kind == "backup_overdue" && each.Message.Contains($"backups of cluster {last.Cluster}"))));
        Assert.Equal(last.Number, await site.Archive.LatestNumberAsync(Token));

        Directory.Move(site.PathOf(BackupSite.Bucket, "backup"), site.PathOf("moved"));
        Assert.Equal(id, (await site.NextPointAsync()).Cluster);
    }

    [Fact]
    public async Task An_idle_partition_hibernates_and_uploads_nothing_and_backups_survive_a_failover()
    {
        using var site = new BackupSite();
        await using TestCluster cluster = await site.StartAsync("old", 3);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        await cluster.CreateTopicAsync("idle", 1, Token);
        await producer.SendAsync("idle", "k", "v", Token);
        PartitionId id = Assert.Single((await site.NextPointAsync()).Partitions.Keys);

        // A group shows as hibernating only after two seconds without work, so several points pass meanwhile.
        await BackupSite.UntilAsync("points of a hibernating partition", async () =>
        {
            PartitionBackup before = (await site.NextPointAsync()).Partitions[id];
            PartitionBackup after = (await site.NextPointAsync()).Partitions[id];
            Assert.True(before.Last != after.Last || before.Objects.SequenceEqual(after.Objects));
            var view = await cluster[1].Node.Services!.Partitions.Find(id)!.ViewAsync(Token);
            return before.Last == after.Last && view!.IsAsleep;
        });

        await (await cluster.WaitForMetadataLeaderAsync(Token)).KillAsync();
        await producer.SendAsync("idle", "k", "w", Token);
        Assert.Equal(new Offset(2), (await site.NextPointAsync()).Partitions[id].EndOffset);
    }
}
