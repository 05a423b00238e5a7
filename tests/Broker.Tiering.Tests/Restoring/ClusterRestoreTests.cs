using Broker.Client;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol.Compression;
using Broker.Storage;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Stores;
using Broker.Tiering.Tests.Backups;
using Broker.Tiering.Verifying;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.Restoring;

[Trait("Tier", "Default")]
public sealed class ClusterRestoreTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_smaller_cluster_gets_the_records_and_state_and_is_restored_again()
    {
        using var site = new BackupSite();
        site.Settings["authorizer.class.name"] = "StandardAuthorizer";
        site.Settings["super.users"] = "User:ANONYMOUS";
        BackupPoint point;
        List<Stored> orders;
        await using (TestCluster old = await site.StartAsync("old", 3))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await FillAsync(old, client);
            await UntilAsync("a compacted backup", async () =>
                (await site.NextPointAsync()).Partitions.Values.Any(each => !each.Segments.IsEmpty));
            orders = await ReadAsync(client, "orders");
            point = await PointWithOpenTransactionAsync(site, client);
        }

        await using (TestCluster restored = await site.RestoreAsync("second", 2, point.Number))
        await using (BrokerClient client = await restored.ConnectAsync(Token))
        {
            ClusterImage before = point.DecodeImage(), after = restored[1].Node.Cluster!.Image;
            Assert.Equal(before.Access.Acls, after.Access.Acls);
            Assert.Equal(before.Access.Quotas, after.Access.Quotas);
            Assert.Equal((1, 1), (after.Access.Acls.Count, after.Access.Quotas.Count));
            Assert.Contains(after.Access.Credentials, each => each.User == "alice");
            Assert.Equal("compact", after.Topics["prices"].Configs["cleanup.policy"]);
            Assert.Equal("2", after.Topics["orders"].Configs["min.insync.replicas"]);
            Assert.True(after.NextProducerId >= before.NextProducerId + 1_000_000_000_000);
            Assert.True(after.HasRetiredProducerIds);
            Assert.True(after.Topics["orders"].Partitions[0].Term > before.Topics["orders"].Partitions[0].Term);

            // The open transaction is aborted: its job returns, and its record stays hidden but blocks nothing.
            Assert.Equal(["held", "waiting"], await ReceiveAsync(client, 2));
            await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "worker" });
            await using (var transaction = await producer.BeginTransactionAsync(Token))
            {
                await producer.SendAsync("orders", "new", "after the restore", Token);
                await transaction.CommitAsync(Token);
            }

            await site.NextPointAsync();
            List<Stored> now = await ReadAsync(client, "orders");
            Assert.Equal(orders, now[..^1]);
            Assert.Equal("after the restore", now[^1].Value);
            orders = now;
        }

        await using TestCluster again = await site.RestoreAsync("third", 1);
        await using BrokerClient last = await again.ConnectAsync(Token);
        Assert.Equal(orders, await ReadAsync(last, "orders"));
        Assert.Equal(3, orders[0].Offset);
        Assert.Equal(new Offset(7), (await last.Groups.ListOffsetsAsync("billing", Token))[Orders]);
        Assert.Equal(
            [("k0", "36"), ("k1", "37"), ("k2", "38"), ("k3", "39")],
            (await ReadAsync(last, "prices")).GroupBy(each => each.Key)
                .Select(key => (key.Key, key.Last().Value!.Trim())).Order());
    }

    [Fact]
    public async Task A_tiered_topic_is_served_without_a_download_even_after_its_deletion()
    {
        using var site = new BackupSite();
        BackupPoint point;
        List<Stored> written;
        await using (TestCluster old = await site.StartAsync("old", 1))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await CreateAsync(old, "orders", ("remote.storage.enable", "true"));
            await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "writer" });
            for (int i = 0; i < 10; i++)
            {
                await using var transaction = await producer.BeginTransactionAsync(Token);
                await producer.SendAsync("orders", $"{i}", Convert.ToHexString(RandomBytes(20_000, i)), Token);
                await (i % 3 == 1 ? transaction.AbortAsync() : transaction.CommitAsync(Token));
            }

            await UntilAsync("the history to be tiered", async () =>
                (await site.NextPointAsync()).Partitions.Values.Sum(each => each.Bytes) < 10_000);
            written = await ReadAsync(client, "orders");
            point = await site.NextPointAsync();
            await client.Admin.DeleteTopicAsync("orders", Token);
            await site.NextPointAsync();
            await site.NextPointAsync();
        }

        BackupReport report = await new BackupVerifier(site.Archive, isQuick: false).VerifyAsync(point, Token);
        Assert.Empty(report.Problems);
        Assert.True(report.Bytes > 200_000);
        Assert.Equal(7, written.Count);
        foreach (string bucket in new[] { "drill", Bucket })
        {
            await using TestCluster restored = await site.RestoreAsync($"in-{bucket}", 1, point.Number, bucket);
            await using BrokerClient client = await restored.ConnectAsync(Token);
            Assert.Equal(written, await ReadAsync(client, "orders"));
        }

        Directory.Delete(site.PathOf(Bucket, "topics"), recursive: true);
        report = await new BackupVerifier(site.Archive, isQuick: true).VerifyAsync(point, Token);
        Assert.Contains(report.Problems, each => each.StartsWith("orders-0: ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_restore_refuses_to_destroy_or_mix_data_and_resumes_after_a_failure()
    {
        using var site = new BackupSite();
        await AssertRefusedAsync("has no backup point", () => site.PlanAsync("new", 1, 1, new()));
        await using (TestCluster old = await site.StartAsync("old", 1))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await using var producer = client.CreateProducer<string, string>();
            await old.CreateTopicAsync("orders", 8, Token);
            for (int i = 0; i < 8; i++)
                await producer.SendAsync(new("orders", "k", $"{i}") { Partition = i }, Token);
            await site.NextPointAsync();
        }

        var forced = new RestoreRequest { Force = true };
        await AssertRefusedAsync("would destroy", () => site.PlanAsync("old", 1, 1, forced));
        await AssertRefusedAsync("missing or corrupt", () => site.PlanAsync("new", 1, 1, new() { Point = 99_999 }));
        (await StoreOwnership.TransferAsync(site.Archive.Store, ClusterId.New(new Random()), Token)).ThrowIfFailed();
        await AssertWaitsAsync(await site.PlanAsync("new", 1, 1, new()));
        Assert.False(Directory.Exists(site.PathOf("new")));

        // A corrupt object interrupts the restore, and verify names it too.
        BackupPoint point = await site.Archive.ReadPointAsync(null, Token);
        BackupObject stored = point.Objects.Last();
        byte[] intact = (await site.Archive.Store.GetAsync(stored.Key, Token)).OrThrow(), corrupt = [.. intact];
        corrupt[stored.Position ?? 0] ^= 1;
        await site.Archive.Store.PutAsync(stored.Key, corrupt, Token);
        await AssertRefusedAsync($"{stored.Name} is corrupt", () => RunAsync(1, 1, forced));
        BackupReport report = await new BackupVerifier(site.Archive, isQuick: false).VerifyAsync(point, Token);
        Assert.Contains(stored.Key, Assert.Single(report.Problems));
        Exception refused = await Assert.ThrowsAnyAsync<Exception>(() => site.StartAsync("new", 1));
        Assert.IsType<DataDirectoryException>(refused.GetBaseException());
        await AssertRefusedAsync("has begun", () => RunAsync(1, 3, forced));
        await AssertRefusedAsync("To abandon it", () => RunAsync(2, 3, new()));

        await site.Archive.Store.PutAsync(stored.Key, intact, Token);
        await RunAsync(1, 1, new());
        Assert.True((await site.PlanAsync("new", 1, 1, new())).IsComplete);
        await AssertRefusedAsync("belongs to the restored cluster", () => RunAsync(1, 3, forced));
        await using (TestCluster restored = await site.StartAsync("new", 1))
        await using (BrokerClient client = await restored.ConnectAsync(Token))
        {
            Assert.Equal(
                Enumerable.Range(0, 8).Select(i => $"{i}"),
                (await ReadAsync(client, "orders", 8)).Select(each => each.Value));
        }

        await using (await site.StartAsync("other", 1, "used"))
        {
            var used = new BackupArchive(site.Open("used"));
            await UntilAsync("a backup", async () => await used.LatestNumberAsync(Token) > 0);
        }

        await AssertRefusedAsync("would mix", () => site.PlanAsync("copy", 1, 1, forced, "used"));

        async Task RunAsync(int broker, int brokers, RestoreRequest request) =>
            await (await site.PlanAsync("new", broker, brokers, request)).RunAsync(_ => { }, null, Token);
    }

    [Fact]
    public async Task An_abandoned_restore_neither_fences_the_owner_of_the_prefix_nor_chooses_the_point()
    {
        using var site = new BackupSite();
        await using (TestCluster old = await site.StartAsync("old", 1))
        {
            // Each of the three new brokers gets a partition, from either of the last two points.
            await old.CreateTopicAsync("orders", 3, Token);
            await site.NextPointAsync();
            await site.NextPointAsync();
        }

        IObjectStore store = site.Archive.Store;
        BackupPoint latest = await site.Archive.ReadPointAsync(null, Token);
        var forced = new RestoreRequest { Point = latest.Number - 1, Force = true };

        // The first attempt ends between its record and the transfer.
        Assert.True(await new RestoreLog(store).TryCreateAsync((await PlanAsync(1, forced)).Plan.Record, Token));
        await ClaimAsync();
        Assert.NotNull((await PlanAsync(2, new())).Objection);
        await AssertRefusedAsync("has begun", () => RunAsync(2, new()));
        for (int renewal = 0; renewal < 3; renewal++)
            await ClaimAsync();
        await AssertStartsOverAsync();

        // In the second, broker 1 finishes, broker 2 is interrupted and broker 3 has only planned.
        await RunAsync(1, forced);
        ClusterRestore interrupted = await PlanAsync(2, new()), planned = await PlanAsync(3, new());
        await Assert.ThrowsAsync<TimeoutException>(
            () => interrupted.RunAsync(_ => throw new TimeoutException(), null, Token));
        await ClaimAsync();
        await AssertRefusedAsync("was abandoned", () => RunAsync(2, new()));
        await AssertRefusedAsync("was abandoned", () => planned.RunAsync(_ => { }, null, Token));
        await AssertStartsOverAsync();

        async Task AssertStartsOverAsync()
        {
            await AssertWaitsAsync(await PlanAsync(3, new()));
            Assert.Equal(latest.Cluster, (await StoreOwnership.ReadAsync(store, Token)).OrThrow()?.Cluster);
            Assert.Equal(latest.Number, (await PlanAsync(3, new() { Force = true })).Plan.Point.Number);
        }

        async Task ClaimAsync() => (await StoreOwnership.TransferAsync(store, latest.Cluster, Token)).ThrowIfFailed();

        Task<ClusterRestore> PlanAsync(int broker, RestoreRequest request) => site.PlanAsync("new", broker, 3, request);

        async Task RunAsync(int broker, RestoreRequest request) =>
            await (await PlanAsync(broker, request)).RunAsync(_ => { }, null, Token);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_restore_fences_a_cluster_that_still_runs()
    {
        using var site = new BackupSite();
        await using TestCluster old = await site.StartAsync("old", 1);
        await site.NextPointAsync();

        await using TestCluster restored = await site.RestoreAsync("new", 1);

        ClusterId cluster = restored[1].Node.Cluster!.Image.ClusterId;
        Assert.NotEqual(old[1].Node.Cluster!.Image.ClusterId, cluster);
        await UntilAsync("the old cluster to report it", () => Task.FromResult(
            old[1].Node.Services!.Health.Current().Any(each => each.Kind == "backup_overdue")));
        Assert.Equal(cluster, (await site.NextPointAsync()).Cluster);
    }

    private static byte[] RandomBytes(int length, int seed)
    {
        byte[] bytes = new byte[length];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }

    private static async Task AssertRefusedAsync(string reason, Func<Task> attempt) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<BackupException>(attempt)).Message);

    private static Task<TimeoutException> AssertWaitsAsync(ClusterRestore restore) =>
        Assert.ThrowsAsync<TimeoutException>(
            () => restore.RunAsync(_ => { }, _ => throw new TimeoutException(), Token));

    internal static Task CreateAsync(TestCluster cluster, string topic, params (string Key, string? Value)[] configs) =>
        cluster.CreateTopicAsync(
            topic, new Client.TopicSettings { Partitions = 1, Configs = configs.ToDictionary() }, Token);

    private static async Task FillAsync(TestCluster cluster, BrokerClient client)
    {
        await CreateAsync(cluster, "orders", ("min.insync.replicas", "3"));
        await CreateAsync(cluster, "prices", ("cleanup.policy", "compact"), ("segment.bytes", "1048576"));
        await client.Queues.CreateAsync("jobs", new() { Partitions = 1 }, Token);
        await using var producer = client.CreateProducer<string, string>(new() { Compression = CompressionType.None });
        for (int i = 0; i < 10; i++)
            await producer.SendAsync("orders", $"{i}", $"order {i}", Token);
        for (int i = 0; i < 40; i++)
            await producer.SendAsync("prices", $"k{i % 4}", $"{i}".PadRight(80_000), Token);
        await producer.SendAsync("jobs", "k", "finished", Token);
        Assert.Equal(["finished"], await ReceiveAsync(client, 1));

        await client.Admin.DeleteRecordsAsync(Orders, new Offset(3), Token);
        await client.Groups.ResetAsync("billing", [new(Orders, null, new Offset(7))], Token);
        await client.Users.SetPasswordAsync("alice", "a long dummy password", token: Token);
        await client.Acls.CreateAsync([new("User:alice", AclOperation.Read, AclResourceType.Topic, "orders")], Token);
        await client.Quotas.AlterAsync(
            new(User: "alice"), new Dictionary<string, double?> { [ClientQuota.ProducerByteRate] = 1e6 }, Token);
    }

    /// <summary>The transaction commits after the point.</summary>
    private static async Task<BackupPoint> PointWithOpenTransactionAsync(BackupSite site, BrokerClient client)
    {
        await using var plain = client.CreateProducer<string, string>();
        await using var producer = client.CreateProducer<string, string>(
            new() { TransactionalId = "worker", TransactionTimeout = TimeSpan.FromMinutes(10) });
        await using var queue = client.CreateQueueConsumer<string, string>(new() { GroupId = "jobs" });
        await plain.SendAsync("jobs", "k", "held", Token);
        queue.Subscribe("jobs");
        await using var transaction = await producer.BeginTransactionAsync(Token);
        await foreach (var job in queue.ReadAsync(Token))
        {
            job.Accept(transaction);
            break;
        }

        await producer.SendAsync("orders", "open", "never committed in the backup", Token);
        await plain.SendAsync("jobs", "k", "waiting", Token);
        BackupPoint point = null!;
        await UntilAsync("the hold to be backed up", async () =>
            (point = await site.NextPointAsync()).Partitions.Values.Count(each => !each.OpenProducers.IsEmpty) == 2);
        await transaction.CommitAsync(Token);
        await site.NextPointAsync();
        return point;
    }

    /// <summary>Accepts jobs, and returns them sorted.</summary>
    internal static async Task<List<string>> ReceiveAsync(BrokerClient client, int count)
    {
        List<string> jobs = [];
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(120));
        await using var queue = client.CreateQueueConsumer<string, string>(new() { GroupId = "jobs" });
        queue.Subscribe("jobs");
        await foreach (var job in queue.ReadAsync(limit.Token))
        {
            jobs.Add(job.Value);
            job.Accept();
            if (jobs.Count == count)
                break;
        }

        return [.. jobs.Order(StringComparer.Ordinal)];
    }
}
