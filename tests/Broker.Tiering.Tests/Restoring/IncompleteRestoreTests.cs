using Broker.Client;
using Broker.Model;
using Broker.Server.Recovery;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Tests.Backups;
using Broker.Tiering.Verifying;
using Xunit;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.Restoring;

[Trait("Tier", "Default")]
public sealed class IncompleteRestoreTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task All_that_is_intact_is_restored_and_the_rest_is_listed_exactly()
    {
        using var site = new BackupSite();
        string[] topics = ["intact", "first", "middle", "last", "all", "state", "compacted", "jobs"];
        Dictionary<string, List<Stored>> written = [];
        BackupPoint point = null!;
        await using (TestCluster old = await site.StartAsync("old", 1))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await Task.WhenAll(topics[..^2].Select(topic => old.CreateTopicAsync(topic, 1, Token)));
            await client.Queues.CreateAsync("jobs", new() { Partitions = 1 }, Token);
            await ClusterRestoreTests.CreateAsync(
                old, "compacted", ("cleanup.policy", "compact"), ("segment.bytes", "1024"),
                ("min.cleanable.dirty.ratio", "0"));
            await using var plain = client.CreateProducer<string, string>();
            await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "writer" });
            for (int i = 0; i < 20; i++)
            {
                await plain.SendAsync("jobs", "k", $"{i:D2}", Token);
                await using var transaction = await producer.BeginTransactionAsync(Token);
                foreach (string topic in topics[..^1])
                    await producer.SendAsync(topic, $"{i}", new Random(i).GetHexString(200), Token);
                await (i % 2 == 0 ? transaction.AbortAsync() : transaction.CommitAsync(Token));
            }

            await UntilAsync("a compacted backup", async () =>
                BackupOf(point = await site.NextPointAsync(), "compacted").Segments.Length > 4);
            foreach (string topic in topics)
                written[topic] = await ReadAsync(client, topic);
        }

        point = await SplitAsync(site, point);
        BackupObject[] lost =
        [
            .. BackupOf(point, "first").Chunks.Take(3).Select(chunk => chunk.Object),
            BackupOf(point, "last").Chunks[^1].Object,
            BackupOf(point, "middle").Chunks[2].Object, BackupOf(point, "middle").Chunks[5].Object,
            .. BackupOf(point, "all").Chunks.Select(chunk => chunk.Object), BackupOf(point, "jobs").Chunks[1].Object,
            BackupOf(point, "state").SnapshotObject!.Value,
            .. BackupOf(point, "compacted").Segments[1..4].Select(copy => copy.Objects[0]),
        ];
        foreach (BackupObject stored in lost)
        {
            byte[] bytes = (await site.Archive.Store.GetAsync(stored.Key, Token)).OrThrow();
            bytes[stored.Position ?? 0] ^= 1;
            await site.Archive.Store.PutAsync(stored.Key, bytes, Token);
        }

        ClusterRestore refused = await site.PlanAsync("new", 1, 1, new() { Force = true });
        string listed =
            (await Assert.ThrowsAsync<BackupException>(() => refused.RunAsync(_ => { }, null, Token))).Message;
        ClusterRestore restore = await site.PlanAsync("new", 1, 1, new() { AcceptsLoss = true });
        await restore.RunAsync(_ => { }, null, Token);
        Assert.Equal(lost.Select(each => each.Name).Order(), restore.Losses.SelectMany(each => each.Keys).Order());
        Assert.All(restore.Losses, loss => Assert.Contains(loss.Describe(restore.Plan.Original), listed));
        Assert.Contains("all-0 lacks offsets 0 to 39:", listed);

        await using TestCluster restored = await site.StartAsync("new", 1);
        await using BrokerClient reader = await restored.ConnectAsync(Token);
        foreach (string topic in topics)
        {
            int removed = written[topic].RemoveAll(record => restore.Losses.Any(loss =>
                loss.Partition == BackupOf(point, topic).Id
                && loss.First.Value <= record.Offset && record.Offset < loss.Next.Value));
            Assert.Equal((topic, topic is "intact" or "state"), (topic, removed == 0));
            Assert.Equal(written[topic], await ReadAsync(reader, topic));
        }

        Assert.Equal(
            written["jobs"].Select(job => job.Value),
            await ClusterRestoreTests.ReceiveAsync(reader, written["jobs"].Count));
        var verifier = new BackupVerifier(site.Archive, isQuick: false);
        await UntilAsync("an intact backup", async () =>
            (await verifier.VerifyAsync(await site.NextPointAsync(), Token)).Problems.Count == 0);
    }

    [Fact]
    public async Task An_interrupted_replica_continues_and_an_old_point_outlives_its_retention()
    {
        using var site = new BackupSite();
        List<Stored> written;
        await using (TestCluster old = await site.StartAsync("old", 1))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await ClusterRestoreTests.CreateAsync(old, "orders", ("retention.ms", "1"), ("segment.bytes", "1024"));
            await using var producer = client.CreateProducer<string, string>();
            for (int i = 0; i < 30; i++)
                await producer.SendAsync("orders", "k", $"{i}", Token);
            written = await ReadAsync(client, "orders");
            await site.NextPointAsync();
        }

        PartitionBackup backup =
            BackupOf(await SplitAsync(site, await site.Archive.ReadPointAsync(null, Token)), "orders");
        ClusterRestore interrupted = await site.PlanAsync("new", 1, 1, new() { Force = true });
        await Assert.ThrowsAsync<TimeoutException>(() => interrupted.RunAsync(InterruptHalfway, null, Token));
        Assert.Null(await WhyNotAsync("new"));
        Assert.Null(await WhyNotAsync("empty"));
        await site.Archive.Store.DeleteAsync(backup.Chunks[0].Object.Key, Token);

        site.Settings["log.retention.check.interval.ms"] = "100";
        await using TestCluster restored = await site.RestoreAsync("new", 1);
        await using BrokerClient reader = await restored.ConnectAsync(Token);
        await site.NextPointAsync();
        Assert.Equal(30, written.Count);
        Assert.Equal(written, await ReadAsync(reader, "orders"));
        Assert.Contains(restored[1].Node.Services!.Health.Current(), each => each.Kind == "retention_extended");
        Assert.Contains("belongs to cluster", await WhyNotAsync("old"));
        Assert.Contains("is running", await WhyNotAsync("empty"));

        Task<string?> WhyNotAsync(string name) => RestoreNeed.WhyNotAsync(
            site.OptionsOf(name, 1, 1, Bucket), site.NewEnvironment(), site.Archive.Store, null, Token);

        static void InterruptHalfway(RestoreProgress progress)
        {
            if (progress.Bytes > progress.TotalBytes / 2)
                throw new TimeoutException();
        }
    }

    [Fact]
    public async Task A_recovery_takes_the_partitions_without_a_survivor_from_the_backup()
    {
        using var site = new BackupSite();
        await using TestCluster cluster = await site.StartAsync("old", 3);
        await cluster.CreateTopicAsync("orders", new TopicSettings { Partitions = 3, ReplicationFactor = 1 }, Token);
        await using (BrokerClient client = await cluster.ConnectAsync(Token))
        await using (var producer = client.CreateProducer<string, string>())
        {
            for (int i = 0; i < 3; i++)
                await producer.SendAsync(new("orders", "k", $"{i}") { Partition = i }, Token);
        }

        await site.NextPointAsync();
        await Task.WhenAll(cluster.Brokers.Select(broker => broker.KillAsync()));
        using (var cancel = new CancellationTokenSource())
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => RecoverAsync(cancel.Cancel, cancel.Token));
        await RecoverAsync(() => { }, Token);

        cluster[1].Start();
        await UntilAsync("the recovery", () => Task.FromResult(cluster[1].Node.IsReady || !cluster[1].IsRunning));
        await using BrokerClient reader = await cluster.ConnectAsync(Token);
        Assert.Equal(["0", "1", "2"], (await ReadAsync(reader, "orders", 3)).Select(each => each.Value));

        async Task RecoverAsync(Action downloading, CancellationToken cancellation)
        {
            using var recovery = ClusterRecovery.Open(cluster[1].Options, site.NewEnvironment(), [new BrokerId(1)]);
            var lost = new LostPartitions(recovery, cluster[1].Options, site.NewEnvironment());
            await lost.PlanAsync(site.Archive, cancellation);
            Assert.Equal(2, recovery.Preview().Partitions.Count(lost.IsInBackup));
            await lost.AcceptAsync((_, _) => downloading(), cancellation);
        }
    }

    private static PartitionBackup BackupOf(BackupPoint point, string topic) =>
        point.Partitions[new PartitionId(point.DecodeImage().Topics[topic].Id, 0)];

    /// <summary>
    /// Writes the same as the latest point, with five entries to a chunk and each snapshot in an object.
    /// </summary>
    private static async Task<BackupPoint> SplitAsync(BackupSite site, BackupPoint point)
    {
        point = point with { Number = await site.Archive.LatestNumberAsync(Token) + 1 };
        foreach (PartitionBackup backup in point.Partitions.Values.Where(each => each.EndOffset > Offset.Zero))
        {
            List<(LogIndex Index, Term Term, byte[] Frame)> entries = [];
            foreach (LogChunk chunk in backup.Chunks)
            {
                entries.AddRange(LogEntries.In(await site.Archive.ReadAsync(chunk.Object, Token))
                    .Select(entry => (entry.Index, entry.Term, entry.Frame.ToArray())));
            }

            List<LogChunk> chunks = [];
            foreach (var run in entries.GroupBy(entry => (backup.Last - entry.Index) / 5).Select(run => run.ToArray()))
            {
                BackupObject stored = await WriteAsync([.. run.SelectMany(entry => entry.Frame)]);
                chunks.Add(new LogChunk(run[0].Index, run[^1].Index, run[^1].Term, stored));
            }

            BackupObject snapshot = backup.SnapshotObject ?? await WriteAsync(backup.Snapshot);
            PartitionBackup split = backup with { Chunks = [.. chunks], Snapshot = [], SnapshotObject = snapshot };
            point = point with { Partitions = point.Partitions.SetItem(backup.Id, split) };
        }

        await site.Archive.WritePointAsync(point, Token);
        return point;

        Task<BackupObject> WriteAsync(byte[] bytes) =>
            site.Archive.WriteAsync(point.Number, Guid.NewGuid(), bytes, Token);
    }
}
