using System.Text;
using Broker.Client;
using Broker.Client.Queues;
using Broker.Client.Queues.Consuming;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Server.Tests.Recovery;

/// <summary>Transactions whose partitions and coordinator have lost different parts of their logs.</summary>
public sealed class RecoveredTransactionTests
{
    private const string Orders = "orders";
    private const string Id = "transfers";
    private const string CheckpointId = "sink-0-7";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Records_and_offsets_without_a_marker_get_the_outcome_of_their_own_transaction(bool commit)
    {
        await using RecoveredBroker broker = await RecoveredBroker.StartAsync(Orders);
        WireProducer producer = await WireProducer.StartAsync(broker, Id);
        await WriteAsync("earlier", 1);
        Assert.Equal(ErrorCode.None, await producer.EndAsync(!commit));
        await WriteAsync("open", 2);
        await broker.SaveAsync();
        Assert.Equal(ErrorCode.None, await producer.EndAsync(commit));
        await WriteAsync("later", 3);
        Assert.Equal(ErrorCode.None, await producer.EndAsync(!commit));

        await broker.RecoverAsync(Orders, InternalTopics.ConsumerOffsets);

        Assert.Equal([commit ? "open" : "earlier"], await broker.ReadCommittedAsync(Orders));
        Assert.Equal(commit ? 2 : 1, await FetchOffsetAsync(broker));

        async Task WriteAsync(string value, long offset)
        {
            await producer.WriteAsync(Orders, value);
            await producer.WriteOffsetAsync("billing", Orders, offset);
        }
    }

    [Fact]
    public async Task A_lagging_coordinator_neither_commits_a_later_transaction_nor_repeats_an_epoch()
    {
        await using RecoveredBroker broker = await RecoveredBroker.StartAsync(Orders);
        WireProducer producer = await WireProducer.StartAsync(broker, Id);
        await producer.WriteAsync(Orders, "committed");
        Assert.Equal(ErrorCode.None, await producer.EndAsync(commit: true));
        await broker.SaveAsync();
        Assert.Equal(ErrorCode.None, await producer.InitAsync());
        await producer.WriteAsync(Orders, "open");

        await broker.RecoverAsync(InternalTopics.TransactionState);

        WireProducer successor = await WireProducer.StartAsync(broker, Id);
        await successor.WriteAsync(Orders, "new");
        Assert.Equal(ErrorCode.None, await successor.EndAsync(commit: true));
        Assert.Equal(["committed", "new"], await broker.ReadCommittedAsync(Orders));
        Assert.Equal(ErrorCode.ProducerFenced, await producer.InitAsync());
    }

    [Fact]
    public async Task A_lost_second_transaction_of_a_checkpoint_id_is_aborted()
    {
        await using RecoveredBroker broker = await RecoveredBroker.StartAsync(Orders);
        WireProducer producer = await WireProducer.StartAsync(broker, CheckpointId);
        await producer.WriteAsync(Orders, "committed");
        Assert.Equal(ErrorCode.None, await producer.EndAsync(commit: true));
        await broker.SaveAsync();
        await producer.WriteAsync(Orders, "open");

        await broker.RecoverAsync(InternalTopics.TransactionState);

        Assert.Equal(["committed"], await broker.ReadCommittedAsync(Orders));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_second_transaction_of_a_checkpoint_id_gets_its_own_outcome(bool commit)
    {
        await using RecoveredBroker broker = await RecoveredBroker.StartAsync(Orders);
        WireProducer producer = await WireProducer.StartAsync(broker, CheckpointId);
        await producer.WriteAsync(Orders, "first");
        Assert.Equal(ErrorCode.None, await producer.EndAsync(commit: true));
        await producer.WriteAsync(Orders, "second");
        await broker.SaveAsync();
        Assert.Equal(ErrorCode.None, await producer.EndAsync(commit));

        await broker.RecoverAsync(Orders);

        Assert.Equal(commit ? ["first", "second"] : ["first"], await broker.ReadCommittedAsync(Orders));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_committed_checkpoint_whose_marker_is_lost_is_committed(bool isPooled)
    {
        await using RecoveredBroker broker = await RecoveredBroker.StartAsync(Orders);
        WireProducer producer = await WireProducer.StartAsync(broker, CheckpointId);
        if (isPooled)
        {
            await producer.WriteAsync(Orders, "aborted");
            Assert.Equal(ErrorCode.None, await producer.InitAsync());
        }

        await producer.WriteAsync(Orders, "a");
        await producer.WriteAsync(Orders, "b");
        await broker.SaveAsync();
        Assert.Equal(ErrorCode.None, await producer.EndAsync(commit: true));

        await broker.RecoverAsync(Orders);

        Assert.Equal(["a", "b"], await broker.ReadCommittedAsync(Orders));
    }

    [Fact]
    public async Task A_commit_that_the_coordinator_takes_for_a_retry_does_not_succeed()
    {
        await using RecoveredBroker broker = await RecoveredBroker.StartAsync(Orders);
        WireProducer producer = await WireProducer.StartAsync(broker, Id);
        await producer.WriteAsync(Orders, "committed");
        Assert.Equal(ErrorCode.None, await producer.EndAsync(commit: true));
        await broker.SaveAsync();
        await producer.WriteAsync(Orders, "open");

        await broker.RecoverAsync(InternalTopics.TransactionState);

        Assert.Equal(ErrorCode.InvalidTxnState, await producer.EndAsync(commit: true));
        Assert.Equal(["committed"], await broker.ReadCommittedAsync(Orders));
    }

    [Fact]
    public async Task An_open_transaction_cannot_commit_and_its_producer_continues_after_an_abort()
    {
        await using RecoveredBroker broker = await RecoveredBroker.StartAsync(Orders);
        WireProducer producer = await WireProducer.StartAsync(broker, Id);
        await producer.WriteAsync(Orders, "survived");
        await broker.SaveAsync();
        await producer.WriteAsync(Orders, "lost");

        await broker.RecoverAsync(Orders);

        Assert.Equal(ErrorCode.UnknownProducerId, await producer.EndAsync(commit: true));
        Assert.Equal(ErrorCode.UnknownProducerId, await producer.AddAsync(Orders));
        Assert.Equal(ErrorCode.InvalidTxnState, await producer.SendAsync(producer.Next(Orders, "refused")));
        Assert.Empty(await broker.ReadCommittedAsync(Orders));
        Assert.Equal(ErrorCode.None, await producer.EndAsync(commit: false));
        Assert.Equal(ErrorCode.None, await producer.InitAsync());
        await producer.WriteAsync(Orders, "repeated");
        Assert.Equal(ErrorCode.None, await producer.EndAsync(commit: true));
        Assert.Equal(["repeated"], await broker.ReadCommittedAsync(Orders));
    }

    [Fact]
    public async Task A_transaction_with_only_offsets_fails_at_its_commit_with_an_abortable_error()
    {
        await using RecoveredBroker broker = await RecoveredBroker.StartAsync(Orders);
        WireProducer producer = await WireProducer.StartAsync(broker, Id);
        await producer.WriteAsync(Orders, "a");
        await producer.WriteAsync(Orders, "b");
        await producer.WriteOffsetAsync("billing", Orders, 1);
        Assert.Equal(ErrorCode.None, await producer.EndAsync(commit: true));
        await broker.RecoverAsync();

        await producer.WriteOffsetAsync("billing", Orders, 2);

        Assert.Equal(ErrorCode.UnknownProducerId, await producer.EndAsync(commit: true));
        Assert.Equal(1, await FetchOffsetAsync(broker));
    }

    [Fact]
    public async Task The_SDK_repeats_a_transaction_that_was_open_at_each_of_two_recoveries()
    {
        await using RecoveredBroker broker = await RecoveredBroker.StartAsync(Orders);
        await using BrokerClient client = await broker.Cluster.ConnectAsync(Token);
        await using Producer producer = client.CreateProducer(new ProducerOptions { TransactionalId = Id });
        foreach (string value in new[] { "a", "b" })
        {
            IBrokerTransaction open = await producer.BeginTransactionAsync(Token);
            await SendAsync(producer, Orders, "open");
            await broker.RecoverAsync();
            await Assert.ThrowsAnyAsync<RequestException>(() => open.CommitAsync(Token));

            await using IBrokerTransaction repeated = await producer.BeginTransactionAsync(Token);
            await SendAsync(producer, Orders, value);
            await repeated.CommitAsync(Token);
        }

        Assert.Equal(["a", "b"], await broker.ReadCommittedAsync(Orders));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_acknowledgement_without_a_marker_finishes_its_job_only_after_a_commit(bool commit)
    {
        const string Jobs = "jobs";
        await using RecoveredBroker broker = await RecoveredBroker.StartAsync();
        await using BrokerClient client = await broker.Cluster.ConnectAsync(Token);
        await client.Queues.CreateAsync(Jobs, new() { Partitions = 1 }, Token);
        await using (Producer plain = client.CreateProducer())
            await SendAsync(plain, Jobs, "job");
        await using Producer producer = client.CreateProducer(new ProducerOptions { TransactionalId = Id });
        IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        await using (var worker = client.CreateQueueConsumer(new QueueConsumerOptions { GroupId = Jobs }))
        {
            worker.Subscribe(Jobs);
            var job = Assert.Single(await worker.ReceiveAsync(1, TimeSpan.FromMinutes(1), Token));
            transaction.Acknowledge(job.Lock, AckType.Accept);
            await ((RecordLock)job.Lock).SendAsync();
        }

        await broker.SaveAsync();
        await (commit ? transaction.CommitAsync(Token) : transaction.AbortAsync());

        await broker.RecoverAsync(Jobs);

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Token);
        limit.CancelAfter(TimeSpan.FromMinutes(1));
        QueueProgress progress;
        while ((progress = (await client.Queues.ListOffsetsAsync(Jobs, limit.Token))[0]).InFlight != 0)
            await Task.Delay(10, limit.Token);
        Assert.Equal(commit ? 0 : 1, progress.Backlog);
    }

    private static async Task<long> FetchOffsetAsync(RecoveredBroker broker)
    {
        var fetch = new OffsetFetchRequest { GroupId = "billing", RequireStable = true, Topics = null };
        OffsetFetchResponse offsets = await broker.AskAsync(
            fetch, 7, each => each.Topics.Count == 0 ? each.ErrorCode : each.Topics[0].Partitions[0].ErrorCode);
        return offsets.Topics[0].Partitions[0].CommittedOffset;
    }

    private static Task<RecordPosition> SendAsync(Producer producer, string topic, string value) =>
        producer.SendAsync(new ProducerRecord { Topic = topic, Value = Encoding.UTF8.GetBytes(value) }, Token);
}
