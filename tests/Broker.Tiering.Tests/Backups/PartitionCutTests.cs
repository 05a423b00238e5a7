using System.Collections.Immutable;
using System.Reflection;
using Broker.Client;
using Broker.Model;
using Broker.Replication;
using Broker.Server;
using Broker.Server.Node;
using Broker.Server.Partitions.Reading;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Objects;
using Broker.Tiering.Tests.Restoring;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Tiering.Tests.Backups;

[Trait("Tier", "Default")]
public sealed class PartitionCutTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_stuck_upload_delays_the_compaction_of_its_own_partition_only()
    {
        using var site = new BackupSite();
        site.Settings["backup.enable"] = "false";
        await using TestCluster cluster = await site.StartAsync("old", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        NodeReplicas replicas = ReplicasOf(cluster);
        Replica pinned = await CreateAsync("pinned"), other = await CreateAsync("other");
        var time = new FakeTimeProvider();

        using (PartitionCut? cut =
            await PartitionCut.TakeAsync(pinned, replicas.Partitions.Find(pinned.Id)!, null, null, time, Token))
        {
            Assert.NotNull(cut?.Snapshot);
            await FillAsync("pinned");
            await FillAsync("other");
            await BackupSite.UntilAsync("the other partition to be compacted", () =>
            {
                time.Advance(TimeSpan.FromSeconds(5));
                return Task.FromResult(IsCompacted(other));
            });
            Assert.False(IsCompacted(pinned));
        }

        await BackupSite.UntilAsync("the released partition to follow", () => Task.FromResult(IsCompacted(pinned)));

        static bool IsCompacted(Replica replica) => replica.Log.SendableIndex > new LogIndex(1);

        async Task<Replica> CreateAsync(string topic)
        {
            Dictionary<string, string?> configs =
                new() { ["cleanup.policy"] = "compact", ["segment.bytes"] = "4096" };
            await cluster.CreateTopicAsync(topic, new TopicSettings { Partitions = 1, Configs = configs }, Token);
            await producer.SendAsync(topic, "k", "first", Token);
            return replicas.Host.Find(new PartitionId(cluster[1].Node.Cluster!.Image.FindTopic(topic)!.Id, 0))!;
        }

        async Task FillAsync(string topic)
        {
            var random = new Random(1);
            for (int i = 0; i < 20; i++)
                await producer.SendAsync(topic, "k", random.GetHexString(2000), Token);
        }
    }

    [Fact]
    public async Task Once_tiering_is_off_a_cut_holds_the_local_records_that_the_previous_one_omitted()
    {
        using var site = new BackupSite();
        site.Settings["backup.enable"] = "false";
        await using TestCluster cluster = await site.StartAsync("old", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        Dictionary<string, string?> configs = new() { ["remote.storage.enable"] = "true" };
        await cluster.CreateTopicAsync("orders", new TopicSettings { Partitions = 1, Configs = configs }, Token);
        await producer.SendAsync("orders", "k", "v", Token);
        var id = new PartitionId(cluster[1].Node.Cluster!.Image.FindTopic("orders")!.Id, 0);
        NodeReplicas replicas = ReplicasOf(cluster);
        var partition = replicas.Partitions.Find(id)!;
        await BackupSite.UntilAsync("the upload", () => Task.FromResult(partition.Remote.Manifest?.End.Value == 1));
        PartitionBackup tiered = (await CutAsync(null))!;
        Assert.True(tiered.OmitsTiered);
        Assert.Null(await CutAsync(tiered));

        configs["remote.storage.enable"] = "false";
        configs["remote.log.delete.on.disable"] = "true";
        await client.Admin.AlterTopicConfigsAsync("orders", configs, [], Token);
        await BackupSite.UntilAsync("the change", () => Task.FromResult(partition.Remote.Manifest!.IsRetired));

        // As if the leader had not appended anything since the previous cut.
        PartitionBackup now = (await CutAsync(null))!;
        PartitionBackup? next = await CutAsync(tiered with { Last = now.Last, LastTerm = now.LastTerm });
        Assert.NotNull(next);
        Assert.False(next.OmitsTiered);
        Assert.True(next.First < tiered.First);

        // Null if the partition is unchanged.
        async Task<PartitionBackup?> CutAsync(PartitionBackup? previous)
        {
            using PartitionCut? cut = await PartitionCut.TakeAsync(
                replicas.Host.Find(id)!, partition, null, previous, TimeProvider.System, Token);
            Assert.NotNull(cut);
            return cut.Snapshot is null ? null : cut.Outline;
        }
    }

    [Fact]
    public async Task A_fully_tiered_partition_does_not_reuse_a_chunk_with_records()
    {
        using var site = new BackupSite();
        site.Settings["backup.enable"] = "false";
        await using TestCluster cluster = await site.StartAsync("old", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        Dictionary<string, string?> configs = new() { ["remote.storage.enable"] = "true" };
        await cluster.CreateTopicAsync("orders", new TopicSettings { Partitions = 1, Configs = configs }, Token);
        await producer.SendAsync("orders", "k", "v", Token);
        var id = new PartitionId(cluster[1].Node.Cluster!.Image.FindTopic("orders")!.Id, 0);
        NodeReplicas replicas = ReplicasOf(cluster);
        var partition = replicas.Partitions.Find(id)!;
        await BackupSite.UntilAsync("the upload", () => Task.FromResult(partition.Remote.Manifest?.End.Value == 1));
        using PartitionCut? cut =
            await PartitionCut.TakeAsync(replicas.Host.Find(id)!, partition, null, null, TimeProvider.System, Token);
        Assert.NotNull(cut?.Snapshot);

        // It holds the record, and the manifest entry after it.
        var whole = new LogChunk(new LogIndex(1), cut.Outline.Last, cut.Outline.LastTerm, new(1, Guid.Empty, 999, 0));
        var partitions = ImmutableSortedDictionary<PartitionId, PartitionBackup>.Empty
            .Add(id, cut.Outline with { Chunks = [whole] });
        var previous = new BackupPoint(1, default, default, [], partitions);
        using var disk = new DiskReads(new ThreadScheduler(), 1);
        var uploader = new PointUploader(new(site.Archive, disk, 2, Guid.NewGuid, _ => { }), 2, previous);

        PartitionBackup backup = await uploader.UploadAsync(cut, cut.Snapshot, Token);

        LogChunk chunk = Assert.Single(backup.Chunks);
        Assert.Equal((backup.First, backup.Last), (chunk.First, chunk.Last));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cut_that_is_evicted_before_its_upload_is_restored_as_it_was(bool isAllEvicted)
    {
        using var site = new BackupSite();
        site.Settings["backup.enable"] = "false";
        List<BackupSite.Stored> expected = [];
        var random = new Random(1);
        await using (TestCluster cluster = await site.StartAsync("old", 1))
        await using (BrokerClient client = await cluster.ConnectAsync(Token))
        {
            Dictionary<string, string?> configs =
                new() { ["remote.storage.enable"] = "true", ["segment.bytes"] = "4096" };
            await cluster.CreateTopicAsync("orders", new TopicSettings { Partitions = 1, Configs = configs }, Token);
            await using var producer = client.CreateProducer<string, string>();
            ProducerOptions slow = new() { TransactionTimeout = TimeSpan.FromMinutes(10) };
            await using var one = client.CreateProducer<string, string>(slow with { TransactionalId = "one" });
            await using var two = client.CreateProducer<string, string>(slow with { TransactionalId = "two" });
            long next = 0;
            await FillAsync();
            var id = new PartitionId(cluster[1].Node.Cluster!.Image.FindTopic("orders")!.Id, 0);
            NodeReplicas replicas = ReplicasOf(cluster);
            Replica replica = replicas.Host.Find(id)!;
            var partition = replicas.Partitions.Find(id)!;
            await BackupSite.UntilAsync(
                "the upload", () => Task.FromResult(partition.Remote.Manifest?.End.Value == next));

            // An open transaction stops tiering at its first record. Both are open at the cut.
            await using var first = await one.BeginTransactionAsync(Token);
            await one.SendAsync("orders", "k", "open", Token);
            next++;
            await FillAsync();
            await using var second = await two.BeginTransactionAsync(Token);
            await two.SendAsync("orders", "k", "open", Token);
            next++;
            await FillAsync();
            using PartitionCut? cut =
                await PartitionCut.TakeAsync(replica, partition, null, null, TimeProvider.System, Token);
            Assert.NotNull(cut?.Snapshot);
            Assert.Equal(next, cut.Outline.EndOffset.Value);

            // As on a full disk.
            replica.Log.KeptFrom = null;
            await first.CommitAsync(Token);
            if (isAllEvicted)
                await second.CommitAsync(Token);
            for (int i = 0; i < 5; i++)
                await producer.SendAsync("orders", "late", random.GetHexString(3000), Token);
            configs["local.retention.bytes"] = "0";
            await client.Admin.AlterTopicConfigsAsync("orders", configs, [], Token);
            LogIndex evicted = isAllEvicted ? cut.Outline.Last : cut.Outline.First + 2;
            await BackupSite.UntilAsync("the eviction", () => Task.FromResult(replica.Log.SendableIndex > evicted));

            using var disk = new DiskReads(new ThreadScheduler(), 1);
            var uploader = new PointUploader(new(site.Archive, disk, 2, Guid.NewGuid, _ => { }), 1, null);
            PartitionBackup backup = await UploadAsync(uploader, cut);
            Assert.True(backup.Chunks[0].HasPlaceholders);
            var image = cluster[1].Node.Cluster!.Image;
            var partitions = ImmutableSortedDictionary<PartitionId, PartitionBackup>.Empty.Add(id, backup);
            await site.Archive.WritePointAsync(
                new(1, TimeProvider.System.GetUtcNow(), image.ClusterId, Metadata.ImageCodec.Encode(image), partitions),
                Token);

            async Task FillAsync()
            {
                for (int i = 0; i < 8; i++)
                {
                    expected.Add(new BackupSite.Stored(0, next++, "k", random.GetHexString(3000)));
                    await producer.SendAsync("orders", "k", expected[^1].Value!, Token);
                }
            }
        }

        await using TestCluster restored = await site.RestoreAsync("new", 1);
        await using BrokerClient reader = await restored.ConnectAsync(Token);
        Assert.Equal(expected, await BackupSite.ReadAsync(reader, "orders"));
    }

    [Fact]
    public async Task A_restored_log_with_placeholders_is_never_replayed_in_place_of_its_checkpoint()
    {
        using var site = new BackupSite();
        PartitionId id;
        await using (TestCluster cluster = await site.StartAsync("old", 1))
        await using (BrokerClient client = await cluster.ConnectAsync(Token))
        {
            await cluster.CreateTopicAsync("orders", 1, Token);
            await using var producer = client.CreateProducer<string, string>();
            await producer.SendAsync("orders", "k", "v", Token);
            id = Assert.Single((await site.NextPointAsync()).Partitions.Keys);
        }

        BackupPoint point = await site.Archive.ReadPointAsync(null, Token);
        PartitionBackup whole = point.Partitions[id];
        Assert.Equal(new LogIndex(1), whole.First);
        PartitionBackup evicted =
            whole with { Chunks = [.. whole.Chunks.Select(chunk => chunk with { HasPlaceholders = true })] };
        await site.Archive.WritePointAsync(
            point with { Number = point.Number + 1, Partitions = point.Partitions.SetItem(id, evicted) }, Token);

        await using TestCluster restored = await site.RestoreAsync("new", 1);
        await using (BrokerClient reader = await restored.ConnectAsync(Token))
            Assert.Equal([new BackupSite.Stored(0, 0, "k", "v")], await BackupSite.ReadAsync(reader, "orders"));

        await restored[1].StopAsync();
        File.Delete(Assert.Single(Directory.GetFiles(
            site.PathOf("new", "broker-1", "topics"), "checkpoint", SearchOption.AllDirectories)));
        restored[1].Start();
        await BackupSite.UntilAsync("the lost state to be noticed", () => Task.FromResult(
            restored[1].Node.Services?.Health.Current().Any(each => each.Kind == "state_lost") == true));
    }

    [Fact]
    public async Task A_queue_has_the_jobs_but_not_the_acknowledgements_from_between_the_two_stages()
    {
        using var site = new BackupSite();
        site.Settings["backup.enable"] = "false";
        await using (TestCluster cluster = await site.StartAsync("old", 1))
        await using (BrokerClient client = await cluster.ConnectAsync(Token))
        {
            await client.Queues.CreateAsync("jobs", new() { Partitions = 1 }, Token);
            await using var producer = client.CreateProducer<string, string>();
            await producer.SendAsync("jobs", "k", "finished", Token);
            await ClusterRestoreTests.ReceiveAsync(client, 1);
            await producer.SendAsync("jobs", "k", "passed on", Token);

            (var image, NodeReplicas replicas) = (cluster[1].Node.Cluster!.Image, ReplicasOf(cluster));
            var id = new PartitionId(image.FindTopic("jobs")!.Id, 0);
            var partition = replicas.Partitions.Find(id)!;
            using PartitionCut cut = (await PartitionCut.TakeAsync(
                replicas.Host.Find(id)!, partition, replicas.Queues.Replicas.Find(id), null, TimeProvider.System,
                Token))!;
            await ClusterRestoreTests.ReceiveAsync(client, 1);
            await producer.SendAsync("jobs", "k", "received", Token);
            Assert.True(await cut.ExtendAsync(null, Token));

            using var disk = new DiskReads(new ThreadScheduler(), 1);
            var uploader = new PointUploader(new(site.Archive, disk, 2, Guid.NewGuid, _ => { }), 1, null);
            var partitions = ImmutableSortedDictionary<PartitionId, PartitionBackup>.Empty
                .Add(id, await UploadAsync(uploader, cut));
            await site.Archive.WritePointAsync(
                new(1, TimeProvider.System.GetUtcNow(), image.ClusterId, Metadata.ImageCodec.Encode(image), partitions),
                Token);
        }

        await using TestCluster restored = await site.RestoreAsync("new", 1);
        await using BrokerClient reader = await restored.ConnectAsync(Token);
        Assert.Equal(["passed on", "received"], await ClusterRestoreTests.ReceiveAsync(reader, 2));
    }

    [Theory]
    [InlineData(128 << 20, 0, 1, 6)]
    [InlineData(128 << 20, 128 << 20, 3, 2)]
    [InlineData(1 << 30, 1 << 30, 1, 6)]
    public async Task A_small_full_heap_reduces_backup_chunks_and_tiered_objects(
        int heap, int live, int chunks, int perObject)
    {
        using var site = new BackupSite();
        site.Settings["backup.enable"] = "false";
        await using TestCluster cluster = await site.StartAsync("old", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, byte[]>();
        await cluster.CreateTopicAsync("orders", 1, Token);
        byte[] value = new byte[400_000];
        new Random(1).NextBytes(value);
        for (int i = 0; i < 6; i++)
            await producer.SendAsync("orders", "k", value, Token);
        var id = new PartitionId(cluster[1].Node.Cluster!.Image.FindTopic("orders")!.Id, 0);
        NodeReplicas replicas = ReplicasOf(cluster);
        var partition = replicas.Partitions.Find(id)!;
        using PartitionCut? cut =
            await PartitionCut.TakeAsync(replicas.Host.Find(id)!, partition, null, null, TimeProvider.System, Token);
        Assert.NotNull(cut?.Snapshot);
        var pressure = new Broker.Storage.HeapPressure();
        pressure.Sample(heap, live, live, TimeSpan.Zero);
        using var disk = new DiskReads(new ThreadScheduler(), 1);
        PointUploader uploader = new(new(site.Archive, disk, 2, Guid.NewGuid, _ => { }), 1, null)
        {
            Pressure = pressure,
        };
        var objects = new LogObjects(cut.Replica.Log, partition, 4 << 20) { Pressure = pressure };

        PartitionBackup backup = await uploader.UploadAsync(cut, cut.Snapshot, Token);
        SealedObject first = objects.Build(Offset.Zero, new Offset(6), 0)!;
        first.Buffer.Release();

        Assert.Equal((chunks, backup.Last), (backup.Chunks.Length, backup.Chunks[^1].Last));
        Assert.Equal(new Offset(perObject), first.Entry.Next);
    }

    private static async Task<PartitionBackup> UploadAsync(PointUploader uploader, PartitionCut cut) =>
        (await uploader.FinishAsync([await uploader.UploadAsync(cut, cut.Snapshot!, Token)], Token))[0];

    internal static NodeReplicas ReplicasOf(TestCluster cluster) => (NodeReplicas)typeof(BrokerNode)
        .GetField("_replicas", BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(cluster[1].Node)!;
}
