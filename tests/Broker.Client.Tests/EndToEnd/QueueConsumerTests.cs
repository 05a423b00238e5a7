using Broker.Client.Queues;
using Broker.Protocol;
using Broker.Testing;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

[Trait("Tier", "Default")]
public sealed class QueueConsumerTests(SharedCluster shared) : QueueTest(shared)
{
    [Fact]
    public async Task Closing_sends_acknowledgements_and_returns_prefetched_records_uncounted()
    {
        await PrepareAsync(3, 6000, "share.delivery.count.limit=1");
        List<int> values = [];
        for (int run = 0; run < 3; run++)
        {
            await using var consumer = Join();
            await foreach (var record in consumer.ReadAsync(Token).Take(2000))
            {
                values.Add(record.Value);
                record.Accept();
            }
        }

        Assert.Equal(Numbers(0, 6000), values.Order());
        QueueDescription queue = await Client.Queues.DescribeAsync(Topic, Token);
        Assert.Empty(queue.Members);
        Assert.Equal([0, 0, 0], queue.Partitions.Select(each => each.Backlog));
    }

    [Fact]
    public async Task A_worker_of_many_quiet_partitions_gets_the_jobs_of_each()
    {
        await PrepareAsync(30, 0);
        await using var consumer = Join();
        foreach (int value in Numbers(0, 40))
        {
            await WriteAsync(30, [value]);
            QueueRecord<string, int> record = await NextAsync(consumer);
            Assert.Equal(value, record.Value);
            record.Accept();
        }
    }

    [Fact]
    public async Task A_selector_skips_other_records_and_a_dead_letter_carries_the_reason()
    {
        await PrepareAsync(1, 3);
        await using var producer = Client.CreateProducer<string, int>();
        await producer.SendAsync(new ProducerRecord<string, int>(Topic, "k", 42).WithCorrelationId("a"), Token);
        await using var consumer = Join(new() { Selector = "JMSCorrelationID = 'a'" });

        (await NextAsync(consumer)).Reject(new string('x', 100_000));

        DeadLetter letter = DeadLetter.From((await DeadLettersAsync(1))[0].Headers)!;
        Assert.Equal((3, new string('x', 512)), (letter.Offset.Value, letter.Error));
    }

    [Fact]
    public async Task Twenty_busy_workers_on_one_partition_hold_one_record_each()
    {
        await PrepareAsync(1, 1000);
        var workers = Numbers(0, 20).Select(_ => Join()).ToList();
        var loops = workers.ConvertAll(worker => worker.ReadAsync(Token).GetAsyncEnumerator(Token));
        await Task.WhenAll(loops.Select(loop => loop.MoveNextAsync().AsTask()));

        Assert.Equal(Numbers(0, 20), loops.Select(loop => loop.Current.Value).Order());
        Assert.Equal(20, (await Client.Queues.ListOffsetsAsync(Topic, Token)).Single().InFlight);
        await Task.WhenAll(workers.Select(worker => worker.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task A_worker_that_turns_slow_gives_up_its_prefetched_records()
    {
        await PrepareAsync(1, 300, "share.record.lock.duration.ms=600000");
        await using var slow = Join();
        await using var loop = slow.ReadAsync(Token).GetAsyncEnumerator(Token);
        for (int i = 0; await loop.MoveNextAsync() && i < 199; i++)
            loop.Current.Accept();

        await using var other = Join();
        var rest = await other.ReadBatchesAsync(100, Token).SelectMany(batch => batch).Take(100).ToListAsync(Token);

        Assert.All(rest, record => Assert.Equal(1, record.DeliveryCount));
        Assert.Equal(AckResult.Confirmed, await loop.Current.AcceptAsync(Token));
    }

    [Fact]
    public async Task An_expired_lock_cannot_acknowledge_the_next_delivery_and_a_renewed_one_lasts()
    {
        await PrepareAsync(1, 2, "share.record.lock.duration.ms=2000");
        await using var renewing = Join();
        await using var consumer = Join(new() { AutoRenewFor = TimeSpan.Zero });
        var kept = await NextAsync(renewing);
        var first = await NextAsync(consumer);
        var second = await NextAsync(consumer);

        Assert.Equal((1, 2, true), (second.Value, second.DeliveryCount, first.Lock.Lost.IsCancellationRequested));
        Assert.Equal(AckResult.LockLost, await first.RejectAsync(Token));
        Assert.Equal(AckResult.Confirmed, await second.RenewAsync(Token));
        Assert.Equal(AckResult.Confirmed, await second.AcceptAsync(Token));
        Assert.Equal(AckResult.Confirmed, await kept.AcceptAsync(Token));
        Assert.Throws<InvalidOperationException>(kept.Release);
        Assert.Equal(1, await consumer.FlushAsync(Token));
    }

    [Fact]
    public async Task An_undeserializable_record_can_be_rejected_and_a_refused_renewal_keeps_its_lock()
    {
        await PrepareAsync(1, 0, "share.renew.acknowledge.enable=false");
        await using var producer = Client.CreateProducer<string, string>();
        await producer.SendAsync(Topic, "k", "not a number", Token);
        await using var consumer = Join();
        var record = await NextAsync(consumer);

        var error = Assert.Throws<RecordDeserializationException>(() => record.Value);
        Assert.Equal(AckResult.Refused, await record.RenewAsync(Token));
        Assert.Equal(AckResult.Confirmed, await record.RejectAsync(Token));
        var dead = (await DeadLettersAsync(1)).Single();
        Assert.Equal(error.Record.Value, dead.Value);
        Assert.Equal(new(Topic, First, record.Offset, 1, "rejected", record.Timestamp), DeadLetter.From(dead.Headers));
    }

    [Fact]
    public async Task The_id_of_a_consumer_group_is_refused()
    {
        await FillAsync(1, 1);
        await using var member = Client.CreateConsumer<string, int>(InGroup);
        member.Subscribe(Topic);
        await TakeAsync(member, 1);
        await using var consumer = Join();

        var error = await Assert.ThrowsAsync<RequestException>(async () => await NextAsync(consumer));
        Assert.Equal(ErrorCode.GroupIdNotFound, error.Code);
    }

    [Fact]
    public async Task A_failover_ends_locks_and_keeps_confirmed_accepts()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await cluster.CreateTopicAsync(Topic, 1, Token);
        await client.Queues.ResetAsync(Topic, [new(First, null, new(0))], Token);
        await using var producer = client.CreateProducer<string, int>();
        await producer.SendBatchAsync([new(Topic, null, 0), new(Topic, null, 1)], Token);
        await using var consumer = client.CreateQueueConsumer<string, int>(new() { GroupId = Topic });
        consumer.Subscribe(Topic);
        Assert.Equal(AckResult.Confirmed, await (await NextAsync(consumer)).AcceptAsync(Token));
        var held = await NextAsync(consumer);

        await cluster.KillLeaderAsync(Topic, 0, Token);

        var again = await NextAsync(consumer);
        Assert.Equal(AckResult.LockLost, await held.AcceptAsync(Token));
        Assert.Equal((1, AckResult.Confirmed), (again.Value, await again.AcceptAsync(Token)));
    }
}
