using Broker.Client;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Restoring;
using Broker.Server.Admin.Restoring;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Remote;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Services;
using Broker.Server.Transactions.Ending;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;
using Broker.Tiering.Tests.Backups;
using Broker.Tiering.Tests.Restoring;
using Xunit;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.TopicRestores;

[Trait("Tier", "Default")]
public sealed class TopicRestoreTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_partial_point_needs_consent_if_it_may_lack_records_of_the_topic(bool isUnproven)
    {
        using var site = new BackupSite();
        await using TestCluster cluster = await site.StartAsync("live", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await ClusterRestoreTests.CreateAsync(cluster, "orders");
        await ClusterRestoreTests.CreateAsync(cluster, "other");
        BackupPoint point = await site.NextPointAsync();
        await site.NextPointAsync();
        point = point with
        {
            Carried = point.Carried.Add(BackupOf(point, isUnproven ? "other" : "orders").Id, point.Time),
            IsUnproven = isUnproven,
            LastComplete = 1,
        };
        await site.Archive.Store.PutAsync(BackupArchive.KeyOf(point.Number), PointCodec.Encode(point), Token);
        TopicRestoreRequest request = new("orders") { Point = point.Number, NewName = "copy" };

        var refused = await Assert.ThrowsAnyAsync<BrokerException>(() => client.Restores.StartAsync(request, Token));
        TopicRestorePlan plan = await client.Restores.PlanAsync(request with { AcceptDataLoss = true }, Token);

        Assert.Contains("add --accept-data-loss. For the last complete point, use --point 1", refused.Message);
        Assert.Contains(plan.Notes, note => note.Contains("had no leader"));
        if (!isUnproven)
            Assert.Single((await client.Restores.PlanAsync(request with { Topic = "other" }, Token)).Topics);
    }

    [Fact]
    public async Task Each_kind_of_topic_returns_with_its_committed_records_configs_and_offsets()
    {
        using var site = new BackupSite();
        await using TestCluster cluster = await site.StartAsync("live", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        string[] topics = ["plain", "tiered", "compacted"];
        await ClusterRestoreTests.CreateAsync(cluster, "plain", ("retention.ms", "1"));
        await ClusterRestoreTests.CreateAsync(
            cluster, "tiered", ("remote.storage.enable", "true"), ("local.retention.bytes", "0"),
            ("segment.bytes", "1024"));
        await ClusterRestoreTests.CreateAsync(
            cluster, "compacted", ("cleanup.policy", "compact"), ("segment.bytes", "1024"));
        await using var producer = client.CreateProducer<string, string>(
            new() { TransactionalId = "writer", TransactionTimeout = TimeSpan.FromMinutes(10) });
        for (int i = 0; i < 12; i++)
        {
            await using var transaction = await producer.BeginTransactionAsync(Token);
            await SendAsync(i);
            await (i % 3 == 1 ? transaction.AbortAsync() : transaction.CommitAsync(Token));
        }

        await using var open = await producer.BeginTransactionAsync(Token);
        await SendAsync(12);
        await client.Admin.DeleteRecordsAsync(new("plain", 0), new Offset(3), Token);
        await client.Groups.ResetAsync("billing", [new(new("plain", 0), null, new Offset(7))], Token);
        var id = new PartitionId(cluster[1].Node.Cluster!.Image.Topics["tiered"].Id, 0);
        var tiered = (Server.Partitions.Partition)cluster[1].Node.Services!.Partitions.Find(id)!;
        BackupPoint point = null!;
        await UntilAsync("an eviction and a compaction", async () => tiered.HasEvicted
            && (point = await site.NextPointAsync()).Partitions.Values.Any(each => !each.Segments.IsEmpty));
        List<Stored>[] written = await Task.WhenAll(topics.Select(topic => ReadAsync(client, topic)));
        await open.CommitAsync(Token);
        await site.NextPointAsync();

        await AssertRefusedAsync(ErrorCode.TopicAlreadyExists, new("plain"));
        await AssertRefusedAsync(ErrorCode.ResourceNotFound, new("other"));
        await AssertRefusedAsync(ErrorCode.ResourceNotFound, new("plain") { Time = point.Time.AddDays(-1) });
        await AssertRefusedAsync(ErrorCode.InvalidTopicException, new("plain") { NewName = "a b" });
        await AssertRefusedAsync(ErrorCode.InvalidTopicException, new("__consumer_offsets") { NewName = "leak" });
        await Task.WhenAll(topics.Select(async (topic, i) =>
        {
            var request = new TopicRestoreRequest(topic) { NewName = topic + 2, Time = point.Time, WithGroups = true };
            Assert.Equal(point.Number, (await client.Restores.PlanAsync(request, Token)).Point);
            await client.Restores.StartAsync(request, Token);
            await client.Restores.WaitAsync(topic + 2, null, Token);
            Assert.Equal(written[i], await ReadAsync(client, topic + 2));
        }));

        var (restored, plain) = (cluster[1].Node.Cluster!.Image.Topics, new TopicPartition("plain2", 0));
        Assert.Equal(restored["tiered"].Configs, restored["tiered2"].Configs);
        Assert.InRange(restored["plain2"].Settings.RetentionMs, 3_600_001, long.MaxValue);
        Assert.Equal(new Offset(7), (await client.Groups.ListOffsetsAsync("billing", Token))[plain]);
        var starts = await client.Partitions.ListOffsetsAsync([plain], StartPosition.Earliest, token: Token);
        Assert.Equal(new Offset(3), starts[plain]);

        await site.Archive.Store.PutAsync(
            BackupArchive.KeyOf(point.Number), PointCodec.Encode(point with { IsUnproven = true }), Token);
        var unproven = await client.Restores.PlanAsync(
            new("plain") { NewName = "p", Point = point.Number, AcceptDataLoss = true }, Token);
        Assert.Contains(unproven.Notes, note => note.Contains("a part of a transaction"));

        // The producer of the restored records starts its sequence over.
        await using var next = await producer.BeginTransactionAsync(Token);
        Assert.Equal(new Offset(25), (await producer.SendAsync("plain2", "k", "new", Token)).Offset);
        await next.CommitAsync(Token);

        RemoteEntry lost = (await site.Archive.ReadSnapshotAsync(point.Partitions[id], Token)).Manifest!.Entries[0];
        site.Corrupt(RemoteKeys.Of(id, lost));
        TopicRestorePlan partial = await client.Restores.StartAsync(
            new("tiered") { NewName = "partial", Point = point.Number, AcceptDataLoss = true }, Token);
        Assert.Contains(partial.Notes, note => note.Contains($"tiered-0 lacks offsets 0 to {lost.Next - 1}:"));
        await client.Restores.WaitAsync("partial", null, Token);
        Assert.Equal(written[1].Where(each => each.Offset >= lost.Next.Value), await ReadAsync(client, "partial"));

        using (cluster[1].FillDisk())
        {
            await AssertRefusedAsync(ErrorCode.PolicyViolation, new("compacted") { NewName = "large" });
            await client.Restores.PlanAsync(new("tiered") { NewName = "large" }, Token);
        }

        async Task SendAsync(int key)
        {
            foreach (string topic in topics)
                await producer.SendAsync(topic, $"{key}", new Random(key).GetHexString(400), Token);
        }

        async Task AssertRefusedAsync(ErrorCode code, TopicRestoreRequest request) => Assert.Equal(
            code, (await Assert.ThrowsAsync<RequestException>(() => client.Restores.StartAsync(request, Token))).Code);
    }

    [Fact]
    public async Task A_transaction_marker_neither_waits_for_a_restore_nor_takes_the_offset_of_a_record()
    {
        using var site = new BackupSite();
        await using TestCluster cluster = await site.StartAsync("live", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        await ClusterRestoreTests.CreateAsync(cluster, "events");
        await producer.SendAsync("events", "k", "first", Token);
        await producer.SendAsync("events", "k", "second", Token);
        BackupPoint point = await site.NextPointAsync();

        // The restore waits while the objects are missing.
        string[] files = [.. point.Partitions[IdOf("events")].Chunks
            .Select(chunk => site.PathOf(Bucket, chunk.Object.Key)).Distinct()];
        Array.ForEach(files, file => File.Move(file, site.PathOf(Path.GetFileName(file))));
        await client.Restores.StartAsync(new("events") { NewName = "again", Point = point.Number }, Token);
        await UntilAsync("the first attempt", async () =>
            await client.Restores.ListAsync(Token) is [{ Problem: { } problem }] && problem.Contains("is missing"));
        Server.Partitions.Partition? partition = null;
        await UntilAsync("the replica", () => Task.FromResult(
            (partition = (Server.Partitions.Partition?)cluster[1].Node.Services!.Partitions.Find(IdOf("again")))
                is { Status.IsLeaderReady: true }));
        Assert.Single(await HoldsAsync());
        var markers = new LocalMarkers(
            (HostedPartitions)cluster[1].Node.Services!.Partitions, cluster[1].Node.Cluster!, TimeProvider.System);
        await UntilAsync("the end of the transaction", async () => await markers.WriteAsync(
            [new(IdOf("again"), partition!.Leader.Epoch.Value, 9, 0, IsCommit: true, 1, 1)]) is [EndOutcome.Ended]);
        await partition!.EndTransactionAsync(new(new ProducerId(9), 0, IsCommit: false, 1, 1, partition.Leader.Epoch));
        Array.ForEach(files, file => File.Move(site.PathOf(Path.GetFileName(file)), file));

        await client.Restores.WaitAsync("again", null, Token);
        Assert.Equal(await ReadAsync(client, "events"), await ReadAsync(client, "again"));
        await UntilAsync("the release of the point", async () => (await HoldsAsync()).Count == 0);

        async Task<List<ObjectInfo>> HoldsAsync() =>
            (await site.Archive.Store.ListAllAsync("backup/holds/", Token)).OrThrow();

        PartitionId IdOf(string topic) => new(cluster[1].Node.Cluster!.Image.Topics[topic].Id, 0);
    }

    [Fact]
    public async Task A_deleted_queue_returns_with_its_unfinished_jobs_and_dead_letters()
    {
        using var site = new BackupSite();
        await using TestCluster cluster = await site.StartAsync("live", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        await client.Queues.CreateAsync("jobs", new() { Partitions = 1 }, Token);
        await producer.SendAsync("jobs", "k", "finished", Token);
        await ClusterRestoreTests.ReceiveAsync(client, 1);
        await producer.SendAsync("jobs", "k", "waiting", Token);
        await producer.SendAsync("jobs.dlq", "k", "dead", Token);
        BackupPoint point = await site.NextPointAsync();
        await client.Queues.DeleteAsync("jobs", force: true, Token);
        await site.NextPointAsync();

        TopicRestorePlan plan = await client.Restores.StartAsync(new("jobs"), Token);
        Assert.Equal(["jobs", "jobs.dlq"], plan.Topics.Select(each => each.Name));
        Assert.Equal(["waiting"], await ClusterRestoreTests.ReceiveAsync(client, 1));
        await client.Restores.WaitAsync("jobs.dlq", null, Token);
        Assert.Equal("dead", Assert.Single(await ReadAsync(client, "jobs.dlq")).Value);
        Assert.Equal(point.DecodeImage().ConfigsOfGroup("jobs"), cluster[1].Node.Cluster!.Image.ConfigsOfGroup("jobs"));

        Assert.Empty(plan.Notes);
        await site.NextPointAsync();
        TopicRestorePlan newer = await client.Restores.PlanAsync(new("jobs") { NewName = "other" }, Token);
        Assert.Collection(
            newer.Notes,
            note => Assert.Contains("other shares the dead-letter topic jobs.dlq", note),
            note => Assert.Contains($"For the earlier one, restore point {plan.Point},", note));
    }

    [Theory]
    [InlineData("log.retention.ms", "3600000", "retention.ms", "604800000")]
    [InlineData("log.retention.bytes", "1", "retention.bytes", "-1")]
    [InlineData("log.retention.ms", "-1", "retention.ms", null)]
    public async Task A_restored_topic_keeps_a_default_that_has_been_lowered_since(
        string setting, string now, string config, string? kept)
    {
        using var site = new BackupSite();
        await using TestCluster cluster = await site.StartAsync("live", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Admin.CreateTopicAsync("t", new() { Partitions = 1 }, Token);
        BackupPoint point = await site.NextPointAsync();
        await client.BrokerConfigs.AlterAsync(null, new Dictionary<string, string?> { [setting] = now }, [], Token);

        await client.Restores.StartAsync(new("t") { NewName = "old", Point = point.Number }, Token);

        Assert.Equal(kept, cluster[1].Node.Cluster!.Image.Topics["old"].Configs.GetValueOrDefault(config));
    }

    [Fact]
    public void A_restore_is_refused_if_a_broker_that_must_take_replicas_lacks_the_space()
    {
        Dictionary<BrokerId, long?> free = new() { [new(1)] = 1000, [new(2)] = 1000, [new(3)] = 150 };
        Assert.Null(RestoreSpace.Check([([100, 100, 100], 1)], free));
        Assert.Contains("broker 3", RestoreSpace.Check([([200], 2)], free));
        Assert.Throws<AdminException>(() => RestoreSpace.Check([([100, 100, 100], 2)], free));
        Assert.Throws<AdminException>(() => RestoreSpace.Check([([100], 3), ([100], 3)], free));
    }
}
