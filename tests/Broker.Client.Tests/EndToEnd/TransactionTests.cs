using Broker.Client.Typed;
using Broker.Model;
using Broker.Protocol;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

public sealed class TransactionTests(SharedCluster shared) : ClusterTest(shared)
{
    public static TheoryData<int> Versions => [1, 2];

    private string Output => $"{Topic}-out";

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Only_committed_records_are_read_and_a_read_ends_at_a_marker(int version)
    {
        await FillAsync(2, 0);
        await using var producer = await ProducerAsync(version);
        await Assert.ThrowsAsync<InvalidOperationException>(() => producer.SendAsync(Topic, null, -1, Token));
        await (await producer.BeginTransactionAsync(Token)).CommitAsync(Token);
        await (await producer.BeginTransactionAsync(Token)).AbortAsync();
        foreach (int value in Numbers(0, 6))
        {
            await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
            await producer.SendAsync(new(Topic, null, value) { Partition = 0 }, Token);
            await producer.As<byte[], int?>().SendAsync(new(Topic, null, value) { Partition = 1 }, Token);
            if (value % 3 != 2)
                await transaction.CommitAsync(Token);
        }

        Assert.Equal([0, 0, 1, 1, 3, 3, 4, 4], (await ValuesAsync(Topic)).Order());
        Assert.Equal(12, (await ValuesAsync(Topic, new() { Isolation = Isolation.ReadUncommitted })).Length);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_failed_record_aborts_its_transaction_and_the_consumer_rewinds(int version)
    {
        await FillAsync(1, 3);
        await Cluster.CreateTopicAsync(Output, 1, Token);
        await using var producer = await ProducerAsync(version);
        await using var consumer = Client.CreateConsumer<string, int>(InGroup with { AutoCommit = false });
        consumer.Subscribe(Topic);

        var error = await Assert.ThrowsAsync<RequestException>(() => CopyAsync(new string('k', 2 << 20)));
        Assert.Equal((ErrorCode.MessageTooLarge, false), (error.Code, error.MayHaveBeenWritten));
        Assert.Null(await consumer.CommittedAsync(First, Token));
        await CopyAsync("k");

        Assert.Equal(Numbers(0, 3), await ValuesAsync(Output));
        Assert.Equal(new Offset(3), await consumer.CommittedAsync(First, Token));

        async Task CopyAsync(string middleKey)
        {
            await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(consumer, Token);
            foreach (int value in await TakeAsync(consumer, 3))
                await producer.PostAsync(Output, value == 1 ? middleKey : null, value, Token);
            await transaction.CommitAsync(Token);
        }
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_fenced_producer_stays_fenced(int version)
    {
        await FillAsync(1, 0);
        await using var old = await ProducerAsync(version);
        IBrokerTransaction open = await old.BeginTransactionAsync(Token);
        await old.SendAsync(Topic, null, 0, Token);
        await using var next = await ProducerAsync(version);

        await Assert.ThrowsAsync<RequestException>(() => open.CommitAsync(Token));
        var error = await Assert.ThrowsAsync<RequestException>(() => old.BeginTransactionAsync(Token));
        await CommitOneAsync(next, 1);

        Assert.Equal(ErrorCode.ProducerFenced, error.Code);
        Assert.Equal(Numbers(1, 1), await ValuesAsync(Topic));
    }

    [Fact]
    public async Task A_transaction_fails_if_its_input_partition_moved_to_another_member()
    {
        await FillAsync(2, 2);
        await using var producer = await ProducerAsync(2);
        await using var consumer = Client.CreateConsumer<string, int>(InGroup with { AutoCommit = false });
        consumer.Subscribe(Topic);
        await TakeAsync(consumer, 2);
        await using Worker other = new(Client, InGroup, Topic);
        await UntilAsync(() => other.Values.Count == 1);

        IBrokerTransaction transaction = await producer.BeginTransactionAsync(consumer, Token);
        var error = await Assert.ThrowsAsync<RequestException>(() => transaction.CommitAsync(Token));

        Assert.Equal(ErrorCode.RebalanceInProgress, error.Code);
        Assert.Equal([0, 1], other.Values.Concat(await TakeAsync(consumer, 1)).Order());
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_producer_continues_after_a_transaction_timeout(int version)
    {
        await FillAsync(1, 0);
        await using var producer = await ProducerAsync(version, timeoutSeconds: 3);
        IBrokerTransaction open = await producer.BeginTransactionAsync(Token);
        await producer.SendAsync(Topic, null, 0, Token);
        Assert.Empty(await ValuesAsync(Topic));

        var error = await Assert.ThrowsAsync<RequestException>(() => open.CommitAsync(Token));
        await CommitOneAsync(producer, 1);

        Assert.Contains("TransactionTimeout", error.Message, StringComparison.Ordinal);
        Assert.Equal(Numbers(1, 1), await ValuesAsync(Topic));
    }

    [Fact]
    public async Task A_slow_transform_commits_in_the_middle_of_its_batch_and_repeats_nothing()
    {
        await FillAsync(2, 40);
        await Cluster.CreateTopicAsync(Output, 1, Token);
        await using var producer = await ProducerAsync(2);
        await using var consumer = Client.CreateConsumer<string, int>(InGroup with { AutoCommit = false });
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        consumer.Subscribe(Topic);
        Offset? afterSlowRecord = null;

        Task running = consumer.TransformAsync(producer, CopyAsync, stop.Token);
        while ((await Client.Groups.ListOffsetsAsync(Topic, Token)).Values.Sum(offset => offset.Value) < 40)
            await Task.Delay(20, Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);

        Assert.Equal(new Offset(3), afterSlowRecord);
        Assert.Equal(Numbers(0, 40), (await ValuesAsync(Output)).Order());

        async ValueTask CopyAsync(ConsumedRecord<string, int> record, CancellationToken token)
        {
            await Task.Delay(record.Value == 4 ? 1050 : 0, token);
            if (record.Value == 6)
                afterSlowRecord = await consumer.CommittedAsync(First, token);
            await producer.PostAsync(Output, null, record.Value, token);
        }
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_record_that_outlasts_every_transaction_is_reported()
    {
        await FillAsync(1, 1);
        await Cluster.CreateTopicAsync(Output, 1, Token);
        await using var producer = await ProducerAsync(2, timeoutSeconds: 1);
        await using var consumer = Client.CreateConsumer<string, int>(InGroup with { AutoCommit = false });
        consumer.Subscribe(Topic);

        var error = await Assert.ThrowsAsync<RequestException>(() => consumer.TransformAsync(
            producer,
            async (record, token) =>
            {
                await producer.SendAsync(Output, null, record.Value, token);
                Assert.Empty(await ValuesAsync(Output)); // waits until the coordinator aborts
            },
            Token));

        Assert.Contains($"{First} offset 0 took too long", error.Message, StringComparison.Ordinal);
    }

    private async Task CommitOneAsync(IBrokerProducer<string, int> producer, int value)
    {
        await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        await producer.PostAsync(Topic, null, value, Token);
        await transaction.CommitAsync(Token);
    }

    private async Task<IBrokerProducer<string, int>> ProducerAsync(int version, int timeoutSeconds = 60)
    {
        Producer producer = Client.CreateProducer(
            new() { TransactionalId = Topic, TransactionTimeout = TimeSpan.FromSeconds(timeoutSeconds) });
        producer.Transactions.Protocol.MaxProtocolVersion = version;
        await producer.InitTransactionsAsync(Token);
        Assert.Equal(version == 2, producer.Transactions.Protocol.IsVersion2);
        return new TypedProducer<string, int>(Serdes.String, Serdes.Int32, producer, ownsProducer: true);
    }
}
