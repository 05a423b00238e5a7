using Broker.Client;
using Broker.Model;
using Broker.Testing;
using Broker.Tiering.Tests.Backups;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.Restoring;

/// <summary>Restores points that were cut while three kinds of transactions ran back to back.</summary>
[Trait("Tier", "Default")]
public sealed class TransactionRestoreTests
{
    private const int Partitions = 3;
    private const int Jobs = 2000;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_point_holds_half_of_a_transaction()
    {
        using var site = new BackupSite();
        List<long> points = [];
        await using (TestCluster old = await site.StartAsync("old", 3))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await CreateTopicsAsync(old, client);
            using var stop = new CancellationTokenSource();
            Task[] load =
                [WriteAsync(client, stop.Token), CopyAsync(client, stop.Token), WorkAsync(client, stop.Token)];
            await UntilAsync("the load to run", async () => Array.Exists(load, each => each.IsFaulted)
                || ((await ReadAsync(client, "copies")).Count > 0 && (await ReadAsync(client, "done")).Count > 0));
            for (int i = 0; i < 3; i++)
                points.Add((await site.NextPointAsync()).Number);
            await stop.CancelAsync();
            await Task.WhenAll(load);
        }

        foreach (long point in points)
        {
            await using TestCluster restored = await site.RestoreAsync($"at-{point}", 1, point, $"bucket-{point}");
            await using BrokerClient client = await restored.ConnectAsync(Token);
            await AssertAtomicAsync(client);
            await AssertJobsAsync(client);
        }
    }

    private static async Task CreateTopicsAsync(TestCluster cluster, BrokerClient client)
    {
        await cluster.CreateTopicAsync("ledger", Partitions, Token);
        await cluster.CreateTopicAsync("copies", 1, Token);
        await cluster.CreateTopicAsync("done", 1, Token);
        await client.Queues.CreateAsync("jobs", new() { Partitions = 1 }, Token);

        // The worker prefetches more jobs than a slow machine finishes within the default lock.
        await client.Queues.ConfigureAsync(
            "jobs", new Dictionary<string, string?> { ["share.record.lock.duration.ms"] = "600000" }, Token);
        await using var producer = client.CreateProducer<string, string>();
        for (int i = 0; i < Jobs; i++)
            await producer.PostAsync("jobs", "k", $"{i}", Token);
        await producer.FlushAsync(Token);
    }

    private static async Task AssertAtomicAsync(BrokerClient client)
    {
        List<Stored> ledger = await ReadAsync(client, "ledger", Partitions);
        Assert.NotEmpty(ledger);
        Assert.DoesNotContain(ledger, each => each.Value == "aborted");
        Assert.All(ledger.GroupBy(each => each.Key), parts => Assert.Equal(Partitions, parts.Count()));

        var offsets = await client.Groups.ListOffsetsAsync("copier", Token);
        var ends = await client.Partitions.ListOffsetsAsync(offsets.Keys, StartPosition.Latest, token: Token);
        Assert.All(offsets, each => Assert.True(each.Value <= ends[each.Key]));
        Assert.Equal(
            ledger.Where(each => new Offset(each.Offset) < offsets.GetValueOrDefault(new("ledger", each.Partition)))
                .Select(each => $"{each.Partition}@{each.Offset}").Order(StringComparer.Ordinal),
            (await ReadAsync(client, "copies")).Select(each => each.Key).Order(StringComparer.Ordinal));
    }

    // Every job has either its one result or another delivery.
    private static async Task AssertJobsAsync(BrokerClient client)
    {
        List<Stored> results = await ReadAsync(client, "done");
        HashSet<string> done = [.. results.Select(each => each.Key)];
        Assert.Equal(results.Count, done.Count);
        HashSet<string> left = [.. Enumerable.Range(0, Jobs).Select(i => $"{i}").Except(done)];
        if (left.Count == 0)
            return;

        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(120));
        await using var queue = client.CreateQueueConsumer<string, string>(new() { GroupId = "jobs" });
        queue.Subscribe("jobs");
        await foreach (var job in queue.ReadAsync(limit.Token))
        {
            Assert.DoesNotContain(job.Value, done);
            job.Accept();
            if (left.Remove(job.Value) && left.Count == 0)
                break;
        }

        Assert.Empty(left);
    }

    private static async Task WriteAsync(BrokerClient client, CancellationToken stop)
    {
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "writer" });
        for (int i = 0; !stop.IsCancellationRequested; i++)
        {
            string outcome = i % 4 == 3 ? "aborted" : "committed";
            await using var transaction = await producer.BeginTransactionAsync(Token);
            for (int partition = 0; partition < Partitions; partition++)
                await producer.SendAsync(new("ledger", $"{i}", outcome) { Partition = partition }, Token);
            await (outcome == "aborted" ? transaction.AbortAsync() : transaction.CommitAsync(Token));
        }
    }

    private static async Task CopyAsync(BrokerClient client, CancellationToken stop)
    {
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "copier" });
        await using var consumer = client.CreateConsumer<string, string>(new()
        {
            GroupId = "copier",
            AutoCommit = false,
            Isolation = Isolation.ReadCommitted,
            OffsetReset = OffsetResetPolicy.Earliest,
        });
        consumer.Subscribe("ledger");
        await UntilStoppedAsync(consumer.TransformAsync(
            producer,
            (entry, cancel) => producer.PostAsync("copies", $"{entry.Partition.Partition}@{entry.Offset}", "", cancel),
            stop), stop);
    }

    private static async Task WorkAsync(BrokerClient client, CancellationToken stop)
    {
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "worker" });
        await using var queue = client.CreateQueueConsumer<string, string>(new() { GroupId = "jobs" });
        queue.Subscribe("jobs");
        await UntilStoppedAsync(LoopAsync(), stop);

        async Task LoopAsync()
        {
            await foreach (var job in queue.ReadAsync(stop))
            {
                await using var transaction = await producer.BeginTransactionAsync(Token);
                job.Accept(transaction);
                await producer.PostAsync("done", job.Value, "", Token);
                await transaction.CommitAsync(Token);
                stop.ThrowIfCancellationRequested();
            }
        }
    }

    private static async Task UntilStoppedAsync(Task loop, CancellationToken stop)
    {
        try
        {
            await loop;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
        }
    }
}
