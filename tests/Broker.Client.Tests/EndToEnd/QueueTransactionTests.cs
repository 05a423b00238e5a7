using Broker.Client.Queues;
using Broker.Client.Typed;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Testing;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

[Trait("Tier", "Default")]
public sealed class QueueTransactionTests(SharedCluster shared) : QueueTest(shared)
{
    private string Output => $"{Topic}-out";

    [Fact]
    public async Task Concurrent_workers_publish_one_result_for_each_job_although_some_transactions_abort()
    {
        await PrepareAsync(2, 60, "share.delivery.count.limit=100");
        await Cluster.CreateTopicAsync(Output, 1, Token);
        await using var consumer = Join();
        int committed = 0;

        await Task.WhenAll(Numbers(0, 3).Select(WorkAsync));

        Assert.Equal(Numbers(0, 60), (await ValuesAsync(Output)).Order());
        await UntilFinishedAsync(Client);

        async Task WorkAsync(int worker)
        {
            await using var producer = Producer(Client, $"{Topic}-{worker}");
            while (Volatile.Read(ref committed) < 60)
            {
                var jobs = await consumer.ReceiveAsync(4, TimeSpan.FromMilliseconds(50), Token);
                await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
                foreach (var job in jobs)
                {
                    job.Accept(transaction);
                    await producer.PostAsync(Output, null, job.Value, Token);
                }

                if (jobs.Any(job => job.Value % 10 == 0 && job.DeliveryCount == 1))
                    continue;
                await transaction.CommitAsync(Token);
                Interlocked.Add(ref committed, jobs.Count);
            }
        }
    }

    [Fact]
    public async Task Aborts_count_as_deliveries_and_a_committed_reject_is_a_dead_letter()
    {
        await PrepareAsync(1, 1, "share.delivery.count.limit=3");
        await using var consumer = Join();
        await using var producer = Producer(Client, Topic);
        for (int delivery = 1; delivery <= 3; delivery++)
        {
            var job = await NextAsync(consumer);
            Assert.Equal(delivery, job.DeliveryCount);
            await using IBrokerTransaction aborted = await producer.BeginTransactionAsync(Token);
            job.Accept(aborted);
            job.Release();
            if (delivery > 1)
                await consumer.FlushAsync(Token);
        }

        await DeadLettersAsync(1);
        await WriteAsync(1, [1]);
        var rejected = await NextAsync(consumer);
        IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        rejected.Reject(transaction);
        Assert.Throws<InvalidOperationException>(() => rejected.Accept(transaction));
        await transaction.CommitAsync(Token);

        Assert.Throws<InvalidOperationException>(() => rejected.Reject(transaction));
        Assert.Equal(
            [("delivery-limit", 3), ("rejected", 1)],
            (await DeadLettersAsync(2)).Select(each => DeadLetter.From(each.Headers)!)
                .Select(each => (each.Reason, each.DeliveryCount)));
    }

    [Fact]
    public async Task A_lost_lock_fails_the_commit()
    {
        await PrepareAsync(1, 1, "share.record.lock.duration.ms=2000");
        await Cluster.CreateTopicAsync(Output, 1, Token);
        await using var consumer = Join(new() { AutoRenewFor = TimeSpan.Zero });
        await using var producer = Producer(Client, Topic);
        var stale = await NextAsync(consumer);
        await NextAsync(consumer);

        IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        await producer.SendAsync(Output, null, stale.Value, Token);
        stale.Accept(transaction);
        var error = await Assert.ThrowsAsync<RequestException>(() => transaction.CommitAsync(Token));

        Assert.Equal((ErrorCode.InvalidRecordState, false), (error.Code, error.MayHaveBeenWritten));
        Assert.Empty(await ValuesAsync(Output));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Fencing_or_a_timeout_returns_the_job_and_refuses_further_acknowledgements(bool isFenced)
    {
        await PrepareAsync(1, 2, "share.record.lock.duration.ms=600000");
        await using var consumer = Join(new() { MaxPrefetch = 0 });
        await using var producer = Producer(Client, Topic, timeoutSeconds: isFenced ? 60 : 1);
        var (first, second) = (await NextAsync(consumer), await NextAsync(consumer));
        IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        first.Accept(transaction);
        await consumer.FlushAsync(Token);
        if (isFenced)
            await Client.Transactions.FenceAsync(Topic, Token);

        var again = await NextAsync(consumer);
        second.Accept(transaction);
        var error = await Assert.ThrowsAsync<RequestException>(() => transaction.CommitAsync(Token));

        Assert.Equal((0, 2, ErrorCode.InvalidProducerEpoch), (again.Value, again.DeliveryCount, error.Code));
        Assert.Equal(1, (await NextAsync(consumer)).Value);
    }

    [Fact]
    public async Task Holds_outlast_their_consumer_a_failover_and_a_restart_of_all_brokers()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await FillAsync(cluster, client, 3);
        await using var committing = Producer(client, "committing");
        await using var aborting = Producer(client, "aborting");
        IBrokerTransaction committed = await committing.BeginTransactionAsync(Token);
        IBrokerTransaction aborted = await aborting.BeginTransactionAsync(Token);
        await using (var leaving = JoinWith(client))
        {
            (await NextAsync(leaving)).Accept(committed);
            (await NextAsync(leaving)).Accept(aborted);
            Assert.Equal(0, await leaving.FlushAsync(Token));
        }

        await cluster.KillLeaderAsync(Topic, 0, Token);
        await Task.WhenAll(cluster.Brokers.Where(broker => broker.IsRunning).Select(broker => broker.StopAsync()));
        await cluster.HealAsync(Token);

        await using var consumer = JoinWith(client);
        Assert.Equal(2, await AcceptNextAsync());
        await committed.CommitAsync(Token);
        await aborted.AbortAsync();
        Assert.Equal(1, await AcceptNextAsync());

        // A leader may move while the cluster settles, which ends locks.
        async Task<int> AcceptNextAsync()
        {
            while (true)
            {
                var job = await NextAsync(consumer);
                if (await job.AcceptAsync(Token) != AckResult.LockLost)
                    return job.Value;
            }
        }
    }

    [Fact]
    public async Task Without_an_epoch_per_transaction_the_record_is_refused_and_stays_locked()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await FillAsync(cluster, client, 1);
        await using var consumer = JoinWith(client);
        Producer untyped = client.CreateProducer(new() { TransactionalId = Topic });
        untyped.Transactions.Protocol.MaxProtocolVersion = 1;
        await using IBrokerProducer<string, int> producer =
            new TypedProducer<string, int>(Serdes.String, Serdes.Int32, untyped, ownsProducer: true);
        var job = await NextAsync(consumer);
        await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);

        var error = Assert.Throws<RequestException>(() => job.Accept(transaction));

        Assert.Equal(ErrorCode.UnsupportedVersion, error.Code);
        Assert.Equal(AckResult.Confirmed, await job.AcceptAsync(Token));
    }

    [Fact]
    public async Task A_worker_needs_the_transactional_id_but_cannot_write_to_the_queue()
    {
        TestClusterOptions options = new()
        {
            Brokers = 1,
            Settings = { ["authorizer.class.name"] = "StandardAuthorizer", ["super.users"] = "User:admin" },
        };
        await using TestCluster cluster = await TestCluster.StartSecureAsync(options, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await FillAsync(cluster, admin, 1);
        await admin.Users.SetPasswordAsync("alice", "secret", token: Token);
        await admin.Acls.CreateAsync(
            [
                new("User:alice", AclOperation.Read, AclResourceType.Topic, Topic),
                new("User:alice", AclOperation.Read, AclResourceType.Group, Topic),
                new("User:alice", AclOperation.Write, AclResourceType.TransactionalId, "own"),
            ],
            Token);
        await using BrokerClient alice = BrokerClient.Create(
            cluster.ClientOptions with { Sasl = new() { Username = "alice", Password = "secret" } });
        await using var consumer = JoinWith(alice);

        var error = await Assert.ThrowsAsync<RequestException>(() => CommitNextAsync(admin, "other"));
        await CommitNextAsync(alice, "own");

        Assert.Equal(ErrorCode.TransactionalIdAuthorizationFailed, error.Code);
        await UntilFinishedAsync(admin);

        async Task CommitNextAsync(BrokerClient client, string id)
        {
            await using var producer = Producer(client, id);
            IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
            (await NextAsync(consumer)).Accept(transaction);
            await transaction.CommitAsync(Token);
        }
    }

    private static IBrokerProducer<string, int> Producer(BrokerClient client, string id, int timeoutSeconds = 60) =>
        client.CreateProducer<string, int>(
            new() { TransactionalId = id, TransactionTimeout = TimeSpan.FromSeconds(timeoutSeconds) });

    private IQueueConsumer<string, int> JoinWith(BrokerClient client)
    {
        var consumer = client.CreateQueueConsumer<string, int>(new() { GroupId = Topic, MaxPrefetch = 0 });
        consumer.Subscribe(Topic);
        return consumer;
    }

    private async Task FillAsync(TestCluster cluster, BrokerClient client, int count)
    {
        await cluster.CreateTopicAsync(Topic, 1, Token);
        await client.Queues.ResetAsync(Topic, [new(First, null, new(0))], Token);
        await using var producer = client.CreateProducer<string, int>();
        foreach (int value in Numbers(0, count))
            await producer.SendAsync(Topic, null, value, Token);
    }

    // Without a further fetch: the markers must not count as jobs.
    private async Task UntilFinishedAsync(BrokerClient client)
    {
        while ((await client.Queues.ListOffsetsAsync(Topic, Token)).Any(each => each.Backlog != 0))
            await Task.Delay(20, Token);
    }
}
