using System.Collections.Concurrent;
using Broker.Client;
using Broker.Client.Queues;
using Broker.Model;
using Broker.Server.Queues;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Queues;

/// <summary>The locks of SDK workers through leadership transfers, controlled shutdowns and crashes.</summary>
[Trait("Tier", "Default")]
public sealed class MovedLockTests : IAsyncLifetime
{
    private const string Name = "jobs";

    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromSeconds(120));
    private TestCluster _cluster = null!;
    private BrokerClient _client = null!;

    private CancellationToken Token => _deadline.Token;

    public async ValueTask InitializeAsync()
    {
        // An unplanned election on a busy machine would end the locks.
        TestClusterOptions options = new()
        {
            Brokers = 3,
            Settings = { ["raft.election.min.ms"] = "2000", ["raft.election.max.ms"] = "4000" },
        };
        _cluster = await TestCluster.StartAsync(options, Token);
        _client = await _cluster.ConnectAsync(Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
        _deadline.Dispose();
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Held_jobs_are_renewed_and_acknowledged_at_the_next_leader(bool isQueue, bool stops)
    {
        await CreateAsync(isQueue, partitions: 1, jobs: 4);
        await using var producer = _client.CreateProducer<string, int>(new() { TransactionalId = "worker" });
        await using var worker = Join();
        await using var other = Join();
        var held = await ReceiveAsync(worker, 4);

        await ChangeLeaderAsync(stops);
        Assert.Equal(AckResult.Confirmed, await held[0].AcceptAsync(Token));
        await ChangeLeaderAsync(stops);
        Assert.Equal(AckResult.Confirmed, await held[1].RenewAsync(Token));
        await ChangeLeaderAsync(stops);
        await using (IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token))
        {
            held[2].Accept(transaction);
            await transaction.CommitAsync(Token);
        }

        await ChangeLeaderAsync(stops);
        Assert.All(held, job => Assert.False(job.Lock.Lost.IsCancellationRequested));
        held[1].Accept();
        await worker.DisposeAsync();

        // The locks last longer than the test, so the new leader has released this one when its worker left.
        var left = Assert.Single(await ReceiveAsync(other, 1));
        Assert.Equal((3, 2), (left.Value, left.DeliveryCount));
        Assert.Equal(AckResult.Confirmed, await left.AcceptAsync(Token));
        while ((await _client.Queues.ListOffsetsAsync(Name, Token))[0].Backlog > 0)
            await Task.Delay(20, Token);
    }

    [Fact]
    public async Task Closing_an_idle_session_does_not_release_an_accepted_job_whose_lock_has_moved_there()
    {
        await CreateAsync(isQueue: true, partitions: 1, jobs: 3);
        await using var worker = Join();
        var held = await ReceiveAsync(worker, 3);
        BrokerId first = await ChangeLeaderAsync(stops: false);
        Assert.Equal(AckResult.Confirmed, await held[0].AcceptAsync(Token));
        await ChangeLeaderAsync(stops: false, to: first);

        // Another client waits for the leader, so that the worker's metadata stays outdated.
        await using BrokerClient observer = await _cluster.ConnectAsync(Token);
        Assert.Equal(2, (await observer.Queues.ListOffsetsAsync(Name, Token))[0].Backlog);
        held[1].Accept();
        await worker.DisposeAsync();

        Assert.Equal(1, (await observer.Queues.ListOffsetsAsync(Name, Token))[0].Backlog);
    }

    [Fact]
    public async Task Busy_workers_run_each_job_once_through_transfers_and_a_rolling_restart()
    {
        await CreateAsync(isQueue: true, partitions: 3, jobs: 0);
        await using var producer = _client.CreateProducer<string, int>();
        await using var first = Join();
        await using var second = Join();
        ConcurrentQueue<int> started = [];
        ConcurrentQueue<AckResult> results = [];
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        Task[] loops = [.. Enumerable.Range(0, 16).Select(loop => WorkAsync(loop % 2 == 0 ? first : second))];
        int sent = 0;

        for (int round = 0; round < 9; round++)
        {
            await SendAsync(producer, sent, 300, partitions: 3);
            while (started.Count < sent + 30)
                await Task.Delay(1, Token);
            sent += 300;
            await ChangeLeaderAsync(stops: round % 3 == 2, partition: round / 3);
        }

        while (results.Count < sent)
            await Task.Delay(20, Token);
        await stop.CancelAsync();
        await Task.WhenAll(loops).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.DoesNotContain(started.CountBy(job => job), job => job.Value > 1);
        Assert.DoesNotContain(AckResult.LockLost, results);

        async Task WorkAsync(IQueueConsumer<string, int> worker)
        {
            await foreach (var job in worker.ReadAsync(stop.Token))
            {
                started.Enqueue(job.Value);
                await Task.Delay(job.Value % 20, Token);
                results.Enqueue(await job.AcceptAsync(Token));
            }
        }
    }

    [Fact]
    public async Task After_a_crash_an_idle_worker_learns_that_its_lock_is_lost()
    {
        await CreateAsync(isQueue: true, partitions: 1, jobs: 1);
        await using var worker = Join();
        var job = (await ReceiveAsync(worker, 1))[0];

        await _cluster.KillLeaderAsync(Name, 0, Token);

        while (!job.Lock.Lost.IsCancellationRequested)
            await Task.Delay(20, Token);
        Assert.Equal(AckResult.LockLost, await job.AcceptAsync(Token));
        Assert.Equal(2, (await ReceiveAsync(worker, 1))[0].DeliveryCount);
    }

    private async Task CreateAsync(bool isQueue, int partitions, int jobs)
    {
        if (isQueue)
            await _client.Queues.CreateAsync(Name, new() { Partitions = partitions }, Token);
        else
            await _cluster.CreateTopicAsync(Name, partitions, Token);
        Dictionary<string, string?> configs = new()
        {
            ["share.auto.offset.reset"] = "earliest",
            ["share.record.lock.duration.ms"] = "600000",
        };
        await _client.Queues.ConfigureAsync(Name, configs, Token);
        await using var producer = _client.CreateProducer<string, int>();
        await SendAsync(producer, 0, jobs, partitions);
    }

    private async Task SendAsync(IBrokerProducer<string, int> producer, int first, int count, int partitions)
    {
        foreach (int value in Enumerable.Range(first, count))
            await producer.PostAsync(new(Name, null, value) { Partition = value % partitions }, Token);
        await producer.FlushAsync(Token);
    }

    private IQueueConsumer<string, int> Join()
    {
        var worker = _client.CreateQueueConsumer<string, int>(new() { GroupId = Name });
        worker.Subscribe(Name);
        return worker;
    }

    private async Task<List<QueueRecord<string, int>>> ReceiveAsync(IQueueConsumer<string, int> worker, int count)
    {
        List<QueueRecord<string, int>> jobs = [];
        while (jobs.Count < count)
            jobs.AddRange(await worker.ReceiveAsync(count - jobs.Count, Timeout.InfiniteTimeSpan, Token));
        return jobs;
    }

    /// <summary>Returns the former leader.</summary>
    private async Task<BrokerId> ChangeLeaderAsync(bool stops, int partition = 0, BrokerId? to = null)
    {
        PartitionId id = new((await _client.Admin.DescribeTopicAsync(Name, Token)).Id, partition);
        while (true)
        {
            // A stop needs two other replicas that are in sync, and a transfer needs one.
            TestBroker? leader = _cluster.Brokers.All(each => each.Node.IsReady)
                ? _cluster.Brokers.FirstOrDefault(each => ReplicaOn(each) is { IsLeading: true } replica
                    && replica.Partition.Replica.Status.InSync.Length == 3)
                : null;
            if (leader is not null && stops)
            {
                await leader.RestartAsync(Token);
                return new(leader.Id);
            }

            if (leader is not null && (leader.Id == to?.Value
                || await leader.Node.Replicas!.Host.Find(id)!.TransferLeadershipAsync(to, Token)))
                return new(leader.Id);
            await Task.Delay(20, Token);
        }

        ShareReplica? ReplicaOn(TestBroker broker) => broker.Node.Replicas?.Queues.Replicas.Find(id);
    }
}
