using Broker.Client;
using Broker.Protocol.Compression;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Retaining;
using Broker.Tiering.Stores;
using Broker.Tiering.Verifying;
using Xunit;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.Backups;

[Trait("Tier", "Default")]
public sealed class RequestCostTests
{
    private const int Partitions = 12;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Quiet_partitions_share_requests_and_a_deleted_topic_can_be_erased()
    {
        using var site = new BackupSite();
        site.Settings["remote.log.upload.interval.ms"] = "60000";
        site.Settings["remote.log.small.uploads.per.minute"] = "1";
        await using TestCluster cluster = await site.StartAsync("live", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>(new() { Compression = CompressionType.None });
        await cluster.CreateTopicAsync("secret", 1, Token);
        await cluster.CreateTopicAsync("quiet", Partitions, Token);
        for (int i = 0; i < Partitions; i++)
        {
            await producer.SendAsync("secret", "k", "erase me", Token);
            await producer.SendAsync(new("quiet", "k", $"{i}") { Partition = i }, Token);
        }

        BackupPoint point = await site.NextPointAsync();
        Assert.Equal(2, PointCodec.Encode(point)[8]);
        Assert.InRange(point.Objects.DistinctBy(each => each.Key).Count(), 1, point.Number);

        var tiered = new Dictionary<string, string?> { ["remote.storage.enable"] = "true" };
        await client.Admin.AlterTopicConfigsAsync("quiet", tiered, [], Token);
        await client.Admin.AlterTopicConfigsAsync("secret", tiered, [], Token);
        await UntilAsync("the uploads", async () => await TieredObjectsAsync() >= 2);
        await client.Admin.DeleteTopicAsync("secret", Token);
        await site.NextPointAsync();
        point = await site.NextPointAsync();
        Assert.True(await TieredObjectsAsync() < Partitions);

        await cluster[1].KillAsync();
        Assert.True(site.Holds("erase me"));
        await BackupErasure.RunAsync(
            site.Archive, point, (await BackupErasure.PlanAsync(site.Archive, point, Token)).Deleted, Token);
        Assert.False(site.Holds("erase me"));
        Assert.Empty((await new BackupVerifier(site.Archive, isQuick: false).VerifyAsync(point, Token)).Problems);

        async Task<int> TieredObjectsAsync() =>
            (await site.Archive.Store.ListAllAsync("topics/", Token)).OrThrow().Count;
    }
}
