using Broker.Client;
using Broker.Model;
using Broker.Protocol.Compression;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Retaining;
using Broker.Tiering.Tests.Backups;
using Broker.Tiering.Tests.Restoring;
using Broker.Tiering.Verifying;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.Retaining;

[Trait("Tier", "Default")]
public sealed class RecordErasureTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Deleted_records_leave_the_bucket_for_good_and_the_others_are_restored()
    {
        using var site = new BackupSite();
        (site.Settings["remote.log.object.bytes"], site.Settings["remote.log.delete.delay.ms"]) = ("2048", "600000");
        await using TestCluster cluster = await site.StartAsync("live", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>(new() { Compression = CompressionType.None });
        (string Name, int Deleted)[] topics = [("plain", 13), ("tiered", 13), ("emptied", 20)];
        foreach ((string topic, int deleted) in topics)
        {
            await ClusterRestoreTests.CreateAsync(cluster, topic);
            for (int i = 0; i < 20; i++)
                await producer.SendAsync(topic, "k", (i < deleted ? "erase me" : $"{i}").PadRight(300), Token);
        }

        await client.Admin.AlterTopicConfigsAsync(
            "tiered", new Dictionary<string, string?> { ["remote.storage.enable"] = "true" }, [], Token);
        BackupPoint pinned = await site.NextTieredPointAsync("tiered", 20);
        await new PointPins(site.Archive).PinAsync(pinned, Token);
        foreach ((string topic, int deleted) in topics)
            await client.Admin.DeleteRecordsAsync(new(topic, 0), new Offset(deleted), Token);
        var points = await site.Archive.ListPointsAsync(Token);
        string refusal = (await Assert.ThrowsAsync<BackupException>(EraseAsync)).Message;
        Assert.All(topics, topic => Assert.Contains(topic.Name, refusal));
        Assert.Contains($"unpin --point {pinned.Number}", refusal);
        Assert.Empty(points.Except(await site.Archive.ListPointsAsync(Token)));
        Assert.Empty((await new BackupVerifier(site.Archive, isQuick: false).VerifyAsync(pinned, Token)).Problems);

        await new PointPins(site.Archive).UnpinAsync(pinned.Number, Token);
        Assert.Empty(await EraseAsync());
        await site.NextPointAsync();
        await producer.SendAsync("plain", "k", "later", Token);
        await site.NextPointAsync();
        List<Stored>[] kept = await Task.WhenAll(topics.Select(topic => ReadAsync(client, topic.Name)));
        await cluster[1].KillAsync();
        Assert.False(site.Holds("erase me"));

        await using TestCluster restored = await site.RestoreAsync("new", 1);
        await using BrokerClient reader = await restored.ConnectAsync(Token);
        Assert.Equal([8, 7, 0], kept.Select(each => each.Count));
        Assert.Equal(kept, await Task.WhenAll(topics.Select(topic => ReadAsync(reader, topic.Name))));

        async Task<List<PartitionId>> EraseAsync()
        {
            var erasure = new RecordErasure(site.Archive, cluster[1].Options, TimeProvider.System);
            BackupPoint point = await erasure.RewriteAsync(Token);
            await BackupErasure.RunAsync(
                site.Archive, point, (await BackupErasure.PlanAsync(site.Archive, point, Token)).Deleted, Token);
            return await erasure.FinishAsync(point, Token);
        }
    }
}
