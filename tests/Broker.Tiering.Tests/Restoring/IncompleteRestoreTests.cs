using Broker.Client;
using Broker.Model;
using Broker.Protocol.Admin.Restoring;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Node;
using Broker.Server.Recovery;
using Broker.Storage;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Retaining;
using Broker.Tiering.Tests.Backups;
using Broker.Tiering.TopicRestores;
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
        string[] topics = ["intact", "first", "middle", "last", "all", "state", "undecided", "compacted", "jobs"];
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

            // From then on, markers decide the transactions, and a lost segment takes a commit marker with it.
            var id = new PartitionId(old[1].Node.Cluster!.Image.Topics["compacted"].Id, 0);
            await UntilAsync("a trimmed index", () => Task.FromResult(old[1].Node.Services!.Partitions.Find(id)
                is Server.Partitions.Partition { Transactions.OmittedBelow.Value: > 20 }));
            await UntilAsync("a compacted backup", async () =>
                BackupOf(point = await site.NextPointAsync(), "compacted").Segments.Length > 4);
            foreach (string topic in topics)
                written[topic] = await ReadAsync(client, topic);
        }

        point = await SplitAsync(site, point);
        await AssertSegmentsResumeAsync(site, point, written["compacted"]);
        await AssertNoAbortedRecordReturnsAsync(site, BackupOf(point, "undecided"));
        BackupObject[] lost =
        [
            .. BackupOf(point, "first").Chunks.Take(3).Select(chunk => chunk.Object),
            BackupOf(point, "last").Chunks[^1].Object,
            .. MarkersOf("middle"), BackupOf(point, "middle").Chunks[7].Object,
            .. MarkersOf("undecided"), BackupOf(point, "undecided").SnapshotObject!.Value,
            .. BackupOf(point, "all").Chunks.Select(chunk => chunk.Object), BackupOf(point, "jobs").Chunks[1].Object,
            BackupOf(point, "state").SnapshotObject!.Value,
            .. BackupOf(point, "compacted").Segments[1..4].Select(copy => copy.Objects[0]),
        ];
        foreach (BackupObject stored in lost)
            site.Corrupt(stored.Key, stored.Position);

        ClusterRestore refused = await site.PlanAsync("new", 1, 1, new() { Force = true });
        string listed =
            (await Assert.ThrowsAsync<BackupException>(() => refused.RunAsync(_ => { }, null, Token))).Message;
        ClusterRestore restore = await site.PlanAsync("new", 1, 1, new() { AcceptsLoss = true });
        await restore.RunAsync(_ => { }, null, Token);
        Assert.Equal(
            lost.Concat(MarkersOf("undecided")).Select(each => each.Name).Order(), // Again for their transactions.
            restore.Losses.SelectMany(each => each.Keys).Order());
        Assert.All(restore.Losses, loss => Assert.Contains(loss.Describe(restore.Plan.Original), listed));
        Assert.Contains("all-0 lacks offsets 0 to 39:", listed);
        Assert.Equal(
            [(BackupOf(point, "undecided").Id, 4, 5), (BackupOf(point, "undecided").Id, 14, 15)],
            from loss in restore.Losses
            where loss.Kind == LossKind.Transactions
            select (loss.Partition, loss.First.Value, loss.Next.Value));

        await using TestCluster restored = await site.StartAsync("new", 1);
        await using BrokerClient reader = await restored.ConnectAsync(Token);
        foreach (string topic in topics)
        {
            int removed = written[topic].RemoveAll(record => restore.Losses.Any(loss =>
                loss.Partition == BackupOf(point, topic).Id
                && loss.First.Value <= record.Offset && record.Offset < loss.Next.Value));
            Assert.Equal((topic, topic is "intact" or "state"), (topic, removed == 0));
            Assert.Equal(written[topic], await ReadAsync(reader, topic));

            // The same once the index of aborted transactions is trimmed, and the markers decide.
            if (topic == "middle")
            {
                var index = Assert.IsType<Server.Partitions.Partition>(
                    restored[1].Node.Services!.Partitions.Find(BackupOf(point, topic).Id)).Transactions;
                index.Omit(index.AllAborted().Count);
                Assert.Equal(written[topic], await ReadAsync(reader, topic));
            }
        }

        Assert.Equal(
            written["jobs"].Select(job => job.Value),
            await ClusterRestoreTests.ReceiveAsync(reader, written["jobs"].Count));

        // A topic restore leaves out the same records.
        await Task.WhenAll(topics.Select(async topic =>
        {
            TopicRestorePlan plan = await reader.Restores.StartAsync(
                new(topic) { NewName = topic + 2, Point = point.Number, AcceptDataLoss = true }, Token);
            RestoreLoss[] losses = [.. restore.Losses.Where(loss => loss.Partition == BackupOf(point, topic).Id)];
            string[] notes = [.. plan.Notes.Where(note => !note.Contains("shares the dead-letter topic"))];
            Assert.Equal(losses.Length, notes.Length);
            Assert.All(losses, (loss, i) => Assert.Contains(loss.Keys[0], notes[i]));
            await reader.Restores.WaitAsync(topic + 2, null, Token);
            Assert.Equal(written[topic], await ReadAsync(reader, topic + 2));
        }));

        var verifier = new BackupVerifier(site.Archive, isQuick: false);
        await UntilAsync("an intact backup", async () =>
            (await verifier.VerifyAsync(await site.NextPointAsync(), Token)).Problems.Count == 0);

        // One starts with an abort marker and one with a commit marker. The first marker after each is the opposite.
        BackupObject[] MarkersOf(string topic) =>
            [BackupOf(point, topic).Chunks[2].Object, BackupOf(point, topic).Chunks[4].Object];
    }

    [Fact]
    public async Task The_restored_cluster_reuses_only_the_chunks_that_the_restore_did_not_change()
    {
        using var site = new BackupSite();
        string[] topics = ["intact", "changed"];
        BackupPoint point;
        await using (TestCluster old = await site.StartAsync("old", 1))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await Task.WhenAll(topics.Select(topic => old.CreateTopicAsync(topic, 1, Token)));
            await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "writer" });
            for (int i = 0; i < 5; i++)
            {
                await using var transaction = await producer.BeginTransactionAsync(Token);
                foreach (string topic in topics)
                    await producer.SendAsync(topic, "k", $"{i}", Token);
                await (i % 2 == 0 ? transaction.AbortAsync() : transaction.CommitAsync(Token));
            }

            point = await site.NextPointAsync();
        }

        // Too few chunks to be merged. Corrupting the objects again restores them, so no repair replaces them.
        point = await SplitAsync(site, point);
        PartitionBackup changed = BackupOf(point, "changed");
        string[] lost = [changed.Chunks[^1].Object.Key, changed.SnapshotObject!.Value.Key];
        Array.ForEach(lost, key => site.Corrupt(key));
        ClusterRestore restore = await site.PlanAsync("new", 1, 1, new() { Force = true, AcceptsLoss = true });
        await restore.RunAsync(_ => { }, null, Token);
        Array.ForEach(lost, key => site.Corrupt(key));

        site.Settings["backup.retained.points"] = "1000";
        await using TestCluster restored = await site.StartAsync("new", 1);
        changed = BackupOf(await site.NextPointAsync(), "changed");
        var batches = new CommittedBatches(
            site.Archive, changed, await site.Archive.ReadSnapshotAsync(changed, Token), new(false, Assert.Fail));
        Assert.Equal(
            [2], await batches.ReadAsync(Offset.Zero, Token).Select(entry => entry.Offset.Value).ToListAsync(Token));
        BackupPoint first = await site.Archive.ReadPointAsync(point.Number + 1, Token);
        Assert.Contains(BackupOf(point, "intact").Chunks[^1], BackupOf(first, "intact").Chunks);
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

        async Task<string?> WhyNotAsync(string name) => (await RestoreNeed.WhyNotAsync(
            site.OptionsOf(name, 1, 1, Bucket), site.NewEnvironment(), site.Archive.Store, null, Token)).Why;

        static void InterruptHalfway(RestoreProgress progress)
        {
            if (progress.Bytes > progress.TotalBytes / 2)
                throw new TimeoutException();
        }
    }

    [Fact]
    public async Task A_recovery_takes_the_lost_and_lagging_partitions_from_the_backup()
    {
        using var site = new BackupSite();
        string[] replicated = ["lagging", "corrupt"];
        await using TestCluster cluster = await site.StartAsync("old", 3);
        await cluster.CreateTopicAsync("orders", new TopicSettings { Partitions = 3, ReplicationFactor = 1 }, Token);
        await using (BrokerClient client = await cluster.ConnectAsync(Token))
        await using (var producer = client.CreateProducer<string, string>())
        {
            for (int i = 0; i < 3; i++)
                await producer.SendAsync(new("orders", "k", $"{i}") { Partition = i }, Token);
            foreach (string topic in replicated)
            {
                await cluster.CreateTopicAsync(topic, 1, Token);
                await producer.SendAsync(topic, "k", "replicated", Token);
                var id = new PartitionId(cluster[1].Node.Cluster!.Image.Topics[topic].Id, 0);
                await UntilAsync("the replica", () => Task.FromResult(
                    cluster[1].Node.Services!.Partitions.Find(id)
                        is Server.Partitions.Partition { HighWatermark.Value: 1 }));
            }

            await site.NextPointAsync();
            await cluster[1].StopAsync();
            foreach (string topic in replicated)
                await producer.SendAsync(topic, "k", "missed", Token);
        }

        await site.NextPointAsync(carried: 1);
        await Task.WhenAll(cluster.Brokers.Select(broker => broker.KillAsync()));
        BackupObject chunk = BackupOf(await site.Archive.ReadPointAsync(null, Token), "corrupt").Chunks[0].Object;
        using (ClusterRecovery recovery = RecoveryOf(site, cluster[1]))
        {
            RecoveryProposal plan = await recovery.PlanAsync(new() { Survivors = [new(1)] }, Token);
            Assert.Equal(2, plan.Partitions.Count(each => each is { Topic: "orders", Source: PartitionSource.Backup }));
            Assert.Contains(plan.Warnings, warning => warning.Contains("is partial"));
            await recovery.ConfirmAsync(plan, Token);
            Assert.Equal([plan.Point!.Number], await new PointPins(site.Archive).ListAsync(Token));
        }

        // An interrupted replacement leaves the surviving log to a recovery that reads no backup.
        await InterruptAsync("orders");
        await InterruptAsync("corrupt");
        Assert.Contains("is back", Assert.Single(await DownloadAsync(_ => null)));
        site.Corrupt(chunk.Key, chunk.Position);
        Assert.Contains(await DownloadAsync(each => each), note => note.Contains("corrupt-0 keeps its"));

        // Its votes are gone, so the recovery cannot be cancelled.
        Directory.Delete(Path.Combine(cluster[1].Options.DataDirectory, "recovery"), recursive: true);
        cluster[1].Start();
        await UntilAsync("the refusal", () => Task.FromResult(!cluster[1].IsRunning));
        Assert.Contains("cannot rejoin", (await cluster[1].Exited)?.Message);
        using (ClusterRecovery recovery = RecoveryOf(site, cluster[1]))
            await recovery.ConfirmAsync(await recovery.PlanAsync(new() { Survivors = [new(1)] }, Token), Token);

        cluster[1].Start();
        await UntilAsync("the recovery", () => Task.FromResult(cluster[1].Node.IsReady || !cluster[1].IsRunning));
        await cluster[1].RestartAsync(Token);
        await UntilAsync("the restart", () => Task.FromResult(cluster[1].Node.IsReady || !cluster[1].IsRunning));
        Assert.Null(cluster[1].IsRunning ? null : await cluster[1].Exited);
        await using BrokerClient reader = await cluster.ConnectAsync(Token);
        Assert.Equal(["0", "1", "2"], (await ReadAsync(reader, "orders", 3)).Select(each => each.Value));
        Assert.Equal(["replicated", "missed"], (await ReadAsync(reader, "lagging")).Select(each => each.Value));
        Assert.Equal(["replicated"], (await ReadAsync(reader, "corrupt")).Select(each => each.Value));

        Task InterruptAsync(string topic) => Assert.ThrowsAnyAsync<OperationCanceledException>(() => DownloadAsync(
            all => all with { Partitions = [.. all.Partitions.Where(id => id.Topic == all.Image.Topics[topic].Id)] },
            isInterrupted: true));

        // The step of the broker's start that reads the backup.
        async Task<List<string>> DownloadAsync(
            Func<RecoveryDownload, RecoveryDownload?> choose, bool isInterrupted = false)
        {
            using var cancel = CancellationTokenSource.CreateLinkedTokenSource(Token);
            (BrokerOptions options, BrokerEnvironment host) = (cluster[1].Node.Options, site.NewEnvironment());
            using var directory = DataDirectory.Open(host.Files, options.DataDirectory, options.Id, host.Random);
            using var storage = new NodeStorage(directory, host, options);
            byte[] order = new RecoveryFiles(host.Files, directory.Root).Read(RecoveryFiles.Download);
            List<string> notes = [];
            await new LostPartitions(site.Archive, new(directory, storage, Starting, notes.Add), 0)
                .DownloadAsync(choose(RecoveryCodec.DecodeOrder(order).Download!), cancel.Token);
            return notes;

            void Starting(long _)
            {
                if (isInterrupted)
                    cancel.Cancel();
            }
        }
    }

    [Fact]
    public async Task Running_survivors_download_each_lost_partition_once_and_report_its_gaps()
    {
        using var site = new BackupSite();
        string[] topics = ["intact", "with-gaps"];
        await using TestCluster cluster = await site.StartAsync("old", 3);
        await using (BrokerClient client = await cluster.ConnectAsync(Token))
        await using (var producer = client.CreateProducer<string, string>())
        {
            foreach (string topic in topics)
            {
                await cluster[1].Node.Services!.TopicService.CreateAsync(
                    Server.Security.CallContext.OfBroker(new(1), Token) with { Timeout = TimeSpan.FromMinutes(1) },
                    [new(topic, default, -1, -1, [new(0, [new BrokerId(3)])], [])], validateOnly: false);
                await producer.SendAsync(topic, "k", "old", Token);
            }
        }

        await site.NextPointAsync();
        await cluster[3].KillAsync();
        BackupObject chunk = BackupOf(await site.Archive.ReadPointAsync(null, Token), topics[^1]).Chunks[0].Object;
        site.Corrupt(chunk.Key, chunk.Position);

        using ClusterRecovery recovery = RecoveryOf(site, cluster[2]);
        RecoveryProposal plan = await recovery.PlanAsync(new() { Lost = [new(3)] }, Token);
        await recovery.ConfirmAsync(plan, Token);

        Assert.All(topics, topic => Assert.Contains(
            plan.Partitions, each => each.Topic == topic && each.Source == PartitionSource.Backup));
        Assert.Single(recovery.Notes, note => note.Contains("lacks offsets 0 to 0"));
        await using BrokerClient reader = await cluster.ConnectAsync(Token);
        await using var writer = reader.CreateProducer<string, string>();
        foreach (string topic in topics)
        {
            await writer.SendAsync(topic, "k", "new", Token);
            Assert.Equal(topic == topics[^1] ? 1 : 2, (await ReadAsync(reader, topic)).Count);
        }
    }

    [Fact]
    public async Task Corrupt_tiered_objects_are_listed_and_a_pass_resumes_at_any_object()
    {
        using var site = new BackupSite();
        (site.Settings["remote.log.object.bytes"], site.Settings["backup.verify.bytes.per.second"]) = ("1024", "0");
        await using (TestCluster old = await site.StartAsync("old", 1))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await ClusterRestoreTests.CreateAsync(old, "tiered", ("remote.storage.enable", "true"));
            await ClusterRestoreTests.CreateAsync(old, "plain");
            await using var producer = client.CreateProducer<string, string>();
            for (int i = 0; i < 20; i++)
                await producer.SendAsync(i < 5 ? "tiered" : "plain", "k", new Random(i).GetHexString(3000), Token);
            await site.NextTieredPointAsync("tiered", 5);
        }

        BackupPoint point = await SplitAsync(site, await site.Archive.ReadPointAsync(null, Token));
        var pass = await PassAsync(new(point.Cluster) { Point = ScrubState.Latest });
        foreach ((int done, var step) in pass.Index().Where(each => each.Item.Before.Point == ScrubState.Latest))
        {
            await site.Archive.Store.PutAsync(ScrubState.Key, step.Before.Encode(), Token);
            var rest = await PassAsync((await ScrubState.FindAsync(site.Archive, Token))!);
            Assert.Equal(pass.Skip(done).Select(each => each.Object), rest.Select(each => each.Object));
        }

        // One was reported, one is overwritten, and only a download finds the third.
        NeededObject[] lost = [.. pass.Select(each => each.Object).Where(each => each.Entry is not null).Take(3)];
        Array.ForEach(lost, each => site.Corrupt(each.Key));
        await site.Archive.Store.PutAsync(ScrubState.Key, pass[0].Before.With(lost[0], 1).Encode(), Token);
        File.SetLastWriteTimeUtc(site.PathOf(Bucket, lost[1].Key), DateTime.UtcNow);
        foreach (int found in (int[])[2, 3])
        {
            var request = new RestoreRequest { VerifiesTiered = found == 3, AcceptsLoss = true };
            ClusterRestore restore = await site.PlanAsync($"new{found}", 1, 1, request, $"copy{found}");
            await restore.RunAsync(_ => { }, null, Token);
            Assert.Equal(lost[..found].Select(each => each.Key), restore.Losses.Select(each => each.Keys[0]));
        }

        async Task<List<(ScrubState Before, NeededObject Object)>> PassAsync(ScrubState state)
        {
            List<(ScrubState, NeededObject)> steps = [];
            await new ContentCheck(
                site.Archive, () => point, change => state = change(state),
                each => Task.Run(() => steps.Add((state, each)), Token), () => Task.CompletedTask)
                .RunAsync(state, Token);
            return steps;
        }
    }

    // Offsets 2, 6, 10 and so on are committed, and the chunk has offsets 15 to 19.
    private static async Task AssertNoAbortedRecordReturnsAsync(BackupSite site, PartitionBackup backup)
    {
        // The chunk is put back between a topic restore's scan and its copy.
        BackupObject chunk = backup.Chunks[4].Object;
        site.Corrupt(chunk.Key, chunk.Position);
        List<string> reported = [];
        var losses = new LossPolicy(accepts: true, loss =>
        {
            if (reported.Count == 0)
                site.Corrupt(chunk.Key, chunk.Position);
            reported.Add(loss);
        });
        Assert.Equal(
            [2, 6, 10, 22, 26, 30, 34, 38],
            await new CommittedBatches(site.Archive, backup, null, losses).ReadAsync(Offset.Zero, Token)
                .Select(entry => entry.Offset.Value).ToListAsync(Token));
        Assert.Contains("unknown outcome in offsets 14 to 14", reported[^1]);

        // As in a queue, whose backup continues after its checkpoint.
        PartitionSnapshot snapshot = await site.Archive.ReadSnapshotAsync(backup, Token);
        LogCheckpoint earlier = snapshot.Base.Checkpoint with { Index = backup.Chunks[4].First + 2 };
        snapshot = snapshot with { Base = snapshot.Base with { Checkpoint = earlier } };
        var survey = new LogSurvey(backup, snapshot, StoredState.Of(backup, snapshot), Offset.Zero);
        Assert.Equal(
            [null, null, null, false, null],
            LogEntries.In(await site.Archive.ReadAsync(chunk, Token)).Select(entry => survey.IsCommitted(entry)));
    }

    // The first run stops at the last segment, and the second cannot download the first again.
    private static async Task AssertSegmentsResumeAsync(BackupSite site, BackupPoint point, List<Stored> written)
    {
        BackupObject[] parts = [.. BackupOf(point, "compacted").Segments.Select(copy => copy.Objects[0])];
        site.Corrupt(parts[^1].Key, parts[^1].Position);
        await Assert.ThrowsAsync<BackupException>(() => site.RestoreAsync("resumed", 1, null, "copy"));
        site.Corrupt(parts[^1].Key, parts[^1].Position);
        site.Corrupt(parts[0].Key, parts[0].Position);
        await using TestCluster resumed = await site.RestoreAsync("resumed", 1, null, "copy");
        await using BrokerClient reader = await resumed.ConnectAsync(Token);
        Assert.Equal(written, await ReadAsync(reader, "compacted"));
        site.Corrupt(parts[0].Key, parts[0].Position);
    }

    private static ClusterRecovery RecoveryOf(BackupSite site, TestBroker survivor) =>
        new(survivor.Options, site.NewEnvironment()) { Backup = new RecoveryBackup(site.Archive) };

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
