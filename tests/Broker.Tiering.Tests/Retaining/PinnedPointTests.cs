using Broker.Client;
using Broker.Model;
using Broker.Protocol.Compression;
using Broker.Server.Partitions.Remote;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Objects;
using Broker.Tiering.Restoring;
using Broker.Tiering.Retaining;
using Broker.Tiering.Stores;
using Broker.Tiering.Tests.Backups;
using Broker.Tiering.Tests.Restoring;
using Broker.Tiering.Tests.Uploads;
using Broker.Tiering.Verifying;
using Xunit;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.Retaining;

[Trait("Tier", "Default")]
public sealed class PinnedPointTests
{
    private const string Dependent = "remote_copy_dependent";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_restore_of_an_earlier_point_keeps_the_newer_ones_with_their_tiered_objects()
    {
        using var site = new BackupSite();
        site.Settings["backup.retained.points"] = "16";
        long early;
        List<Stored> written;
        await using (TestCluster old = await site.StartAsync("old", 1))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await ClusterRestoreTests.CreateAsync(old, "orders", ("remote.storage.enable", "true"));
            await using var producer = client.CreateProducer<string, string>();
            await producer.SendAsync("orders", "k", "early", Token);
            early = (await site.NextTieredPointAsync("orders", 1)).Number;
            await producer.SendAsync("orders", "k", "late", Token);
            await site.NextTieredPointAsync("orders", 2);
            written = await ReadAsync(client, "orders");
        }

        long last = await site.Archive.LatestNumberAsync(Token);
        await using (TestCluster restored = await site.RestoreAsync("new", 1, early))
        await using (BrokerClient client = await restored.ConnectAsync(Token))
        {
            await client.Admin.DeleteTopicAsync("orders", Token);
            await UntilAsync("the new points to expire", async () =>
                await site.Archive.LatestNumberAsync(Token) > last + 20
                && await site.Archive.FindPointAsync(last + 5, Token) is null);
        }

        Assert.Null(await site.Archive.FindPointAsync(early, Token));
        Assert.Equal(last - early, (await new PointPins(site.Archive).ListAsync(Token)).Count);
        await using TestCluster again = await site.RestoreAsync("again", 1, last);
        await using BrokerClient reader = await again.ConnectAsync(Token);
        Assert.Equal(written, await ReadAsync(reader, "orders"));
    }

    [Fact]
    public async Task A_pin_keeps_only_its_own_tiered_objects_and_a_copy_outlives_them()
    {
        using var site = new BackupSite();
        (site.Settings["backup.retained.points"], site.Settings["remote.log.object.bytes"]) = ("3", "1024");
        await using TestCluster old = await site.StartAsync("old", 1);
        await using BrokerClient client = await old.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>(new() { Compression = CompressionType.None });
        await ClusterRestoreTests.CreateAsync(old, "orders", ("remote.storage.enable", "true"));
        await FillAsync(0, 60);
        List<Stored> written = await ReadAsync(client, "orders");

        var pins = new PointPins(site.Archive);
        BackupPoint point = null!;
        await UntilAsync("a pin", async () => await Record.ExceptionAsync(
            async () => await pins.PinAsync(point = await site.NextPointAsync(), Token)) is null);
        await FillAsync(60, 65);
        await client.Admin.DeleteRecordsAsync(new("orders", 0), new Offset(65), Token);
        await UntilAsync(
            "the later objects to go", async () => (await ObjectsAsync()).All(each => each.First.Value < 60));
        Assert.Contains(await ObjectsAsync(), each => each.IsPage);
        await client.Admin.DeleteTopicAsync("orders", Token);
        for (int i = 0; i < 5; i++)
            await site.NextPointAsync();
        Assert.Empty((await new BackupVerifier(site.Archive, isQuick: false).VerifyAsync(point, Token)).Problems);

        site.Settings["remote.log.origin.copy.enable"] = "false";
        await using (TestCluster drill = await site.RestoreAsync("drill", 1, point.Number, "drill-bucket"))
            await UntilAsync("the warning", () => Task.FromResult(TieredTopic.Reports(drill[1], Dependent)));

        site.Settings.Remove("remote.log.origin.copy.enable");

        // A copy that 1.0.0 made lacks the mark.
        ClusterRestore earlier = await site.PlanAsync("earlier", 1, 1, new() { Point = point.Number }, "old-copy");
        await earlier.RunAsync(_ => { }, null, Token);
        File.Delete(site.PathOf("old-copy", RemoteKeys.CopiesOrigin));
        await using (TestCluster upgraded = await site.StartAsync("earlier", 1, "old-copy"))
        {
            await UntilAsync("the advice", () => Task.FromResult(
                upgraded[1].Node.Services!.Health.Current().Any(each => each.Message.Contains("not set to true"))));
        }

        await using TestCluster copy = await site.RestoreAsync("copy", 1, point.Number, "copy-bucket");
        await UntilAsync("independence", () => Task.FromResult(
            Directory.Exists(site.PathOf("copy-bucket", "topics"))
            && !TieredTopic.Reports(copy[1], Dependent)));
        await pins.UnpinAsync(point.Number, Token);
        await UntilAsync("all objects to go", async () => (await ObjectsAsync()).Length == 0);
        await using BrokerClient reader = await copy.ConnectAsync(Token);
        Assert.Equal(written, await ReadAsync(reader, "orders"));

        async Task FillAsync(int from, int end)
        {
            for (int i = from; i < end; i++)
                await producer.SendAsync("orders", "k", $"{i}".PadRight(1100), Token);
            var id = new PartitionId(old[1].Node.Cluster!.Image.Topics["orders"].Id, 0);
            var partition = (Server.Partitions.Partition)old[1].Node.Services!.Partitions.Find(id)!;
            await UntilAsync("the upload", () => Task.FromResult(partition.Remote.Manifest?.End.Value == end));
        }

        async Task<RemoteEntry[]> ObjectsAsync() =>
            [.. (await site.Archive.Store.ListAllAsync("topics/", Token)).OrThrow()
                .Select(o => RemoteKeys.Parse(o.Key)!)];
    }
}
