using Broker.Model;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

public sealed class InterruptedLoopTests(SharedCluster shared) : ClusterTest(shared)
{
    [Fact]
    public async Task Reading_continues_but_automatic_commits_stay_before_the_interrupted_record()
    {
        await using var consumer = await SubscribeAsync(InGroup);

        Assert.Equal(Numbers(0, 10), await TakeAsync(consumer, 10));
        Assert.Equal(Numbers(10, 5), await TakeAsync(consumer, 5));
        await consumer.UnsubscribeAsync();

        Assert.Equal(new Offset(9), await consumer.CommittedAsync(First, Token));
        Assert.Single(Log.Containing($"{First} are held at offset 9"));
    }

    [Theory]
    [InlineData(false, 9)]
    [InlineData(true, 99)]
    public async Task Pages_are_committed_only_if_interrupted_records_are_accepted(bool accepts, int committed)
    {
        await FillAsync(1, 100);
        await using var consumer = Client.CreateConsumer<string, int>(InGroup with { AcceptInterrupted = accepts });
        consumer.Subscribe(Topic);

        for (int first = 0; first < 100; first += 10)
            Assert.Equal(Numbers(first, 10), await TakeAsync(consumer, 10));
        Assert.Equal(accepts, consumer.HeldOffsets.Count == 0);
        await consumer.UnsubscribeAsync();

        Assert.Equal(new Offset(committed), await consumer.CommittedAsync(First, Token));
        Assert.Equal(accepts, !Log.Containing("set AcceptInterrupted").Any());
    }

    [Fact]
    public async Task An_accepted_record_is_stored_when_the_next_loop_starts()
    {
        await using var consumer = await SubscribeAsync(InGroup with { AcceptInterrupted = true });
        await TakeAsync(consumer, 3);
        await TakeAsync(consumer, 1);
        await consumer.UnsubscribeAsync();

        Assert.Equal(new Offset(3), await consumer.CommittedAsync(First, Token));
    }

    [Fact]
    public async Task A_commit_or_a_transaction_in_a_later_loop_passes_an_accepted_record()
    {
        await using var consumer = await SubscribeAsync(InGroup with { AutoCommit = false, AcceptInterrupted = true });
        await using var producer = Client.CreateProducer<string, int>(new() { TransactionalId = Topic });
        await TakeAsync(consumer, 3);
        await foreach (var _ in consumer.ReadAsync(Token).Take(1))
            await consumer.CommitAsync(Token);
        Assert.Equal(new Offset(4), await consumer.CommittedAsync(First, Token));

        await TakeAsync(consumer, 1);
        await foreach (var _ in consumer.ReadAsync(Token).Take(1))
        {
            await using var transaction = await producer.BeginTransactionAsync(consumer, Token);
            await transaction.CommitAsync(Token);
        }

        Assert.Equal(new Offset(6), await consumer.CommittedAsync(First, Token));
    }

    [Fact]
    public void Interrupted_records_cannot_be_both_accepted_and_redelivered() => Assert.Throws<ArgumentException>(
        () => Client.CreateConsumer<string, int>(new() { AcceptInterrupted = true, RedeliverInterrupted = true }));

    [Fact]
    public async Task With_manual_storing_a_loop_that_passes_an_unstored_record_warns()
    {
        await using var consumer = await SubscribeAsync(InGroup with { AutoStoreOffsets = false });
        await TakeAsync(consumer, 3);
        consumer.StoreOffset(First, new(3));
        await TakeAsync(consumer, 3);
        Assert.Empty(Log.Containing("a loop ended"));

        consumer.StoreOffset(First, new(5));
        await TakeAsync(consumer, 1);

        Assert.Single(Log.Containing($"before {First} offset 5 was stored"));
    }

    [Fact]
    public async Task A_batch_that_outlasts_the_processing_time_is_repeated_in_smaller_batches()
    {
        await using var consumer = await SubscribeAsync(InGroup with { MaxProcessingTime = TimeSpan.FromSeconds(1) });
        List<int> sizes = [];
        await foreach (var batch in consumer.ReadBatchesAsync(Token))
        {
            sizes.Add(batch.Count);
            if (sizes.Count == 2)
            {
                Assert.Equal(0, batch[0].Value);
                break;
            }

            await UntilAsync(() => !consumer.IsMember);
        }

        Assert.InRange(sizes[1], 1, Math.Max(1, sizes[0] / 4));
    }

    [Fact]
    public async Task A_commit_passes_an_interrupted_record_between_loops_but_not_in_a_later_one()
    {
        await using var consumer = await SubscribeAsync(InGroup with { AutoCommit = false });
        await TakeAsync(consumer, 3);
        await foreach (var _ in consumer.ReadAsync(Token).Take(2))
            await consumer.CommitAsync(Token);
        Assert.Equal(new Offset(2), await consumer.CommittedAsync(First, Token));

        await consumer.CommitAsync(Token);

        Assert.Equal(new Offset(5), await consumer.CommittedAsync(First, Token));
        Assert.Empty(consumer.HeldOffsets);
    }

    [Fact]
    public async Task Retrying_or_storing_one_interrupted_record_does_not_release_another()
    {
        await using var consumer = await SubscribeAsync(InGroup);
        await TakeAsync(consumer, 3);
        await TakeAsync(consumer, 3);

        consumer.Seek(First, StartPosition.At(new(5)));
        Assert.Equal(new Offset(2), consumer.HeldOffsets[First]);
        await TakeAsync(consumer, 3);
        consumer.StoreOffset(First, new(3));
        Assert.Equal(new Offset(3), consumer.HeldOffsets[First]);
        consumer.Seek(First, StartPosition.At(new(3)));
        Assert.Empty(consumer.HeldOffsets);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_interrupted_record_is_redelivered_on_request_unless_it_was_stored(bool autoStore)
    {
        await using var consumer =
            await SubscribeAsync(InGroup with { RedeliverInterrupted = true, AutoStoreOffsets = autoStore });

        Assert.Equal(Numbers(0, 3), await TakeAsync(consumer, 3));
        Assert.Equal(Numbers(2, 2), await TakeAsync(consumer, 2));
        await foreach (var record in consumer.ReadAsync(Token).Take(1))
            consumer.StoreOffset(First, record.Offset + 1);
        Assert.Equal(Numbers(4, 1), await TakeAsync(consumer, 1));
    }

    [Theory]
    [InlineData("commit")]
    [InlineData("offsets")]
    [InlineData("transaction")]
    public async Task A_commit_after_a_break_includes_the_last_record(string kind)
    {
        await using var consumer =
            await SubscribeAsync(InGroup with { RedeliverInterrupted = true, AutoCommit = false });
        await using var producer = Client.CreateProducer<string, int>(new() { TransactionalId = Topic });
        await using var transaction =
            kind == "transaction" ? await producer.BeginTransactionAsync(consumer, Token) : null;
        await TakeAsync(consumer, 3);
        Assert.Equal(new Offset(2), await consumer.PositionAsync(First, Token));

        await (transaction?.CommitAsync(Token) ?? (kind == "commit"
            ? consumer.CommitAsync(Token)
            : consumer.CommitAsync(new Dictionary<TopicPartition, Offset> { [First] = new(3) }, Token)));

        Assert.Equal(new Offset(3), await consumer.CommittedAsync(First, Token));
        Assert.Equal(Numbers(3, 1), await TakeAsync(consumer, 1));
    }

    [Fact]
    public async Task A_callback_is_retried_and_its_last_exception_leaves_the_consumer_before_the_record()
    {
        await using var consumer = await SubscribeAsync(InGroup);
        RetryOptions retry = new() { MaxAttempts = 3, RetryBackoff = TimeSpan.FromMilliseconds(1) };
        List<int> calls = [];

        await Assert.ThrowsAsync<TimeoutException>(() => consumer.ConsumeAsync(HandleAsync, retry, Token));
        await Assert.ThrowsAsync<TimeoutException>(
            () => consumer.ConsumeAsync(HandleAsync, retry with { ShouldRetry = _ => false }, Token));
        await consumer.CommitAsync(Token);

        Assert.Equal([0, 0, 1, 2, 2, 2, 2], calls);
        Assert.Equal(new Offset(2), await consumer.CommittedAsync(First, Token));

        Task HandleAsync(ConsumedRecord<string, int> record, CancellationToken token)
        {
            calls.Add(record.Value);
            return calls.Count == 1 || record.Value == 2 ? throw new TimeoutException() : Task.CompletedTask;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_transaction_in_a_later_loop_does_not_commit_an_interrupted_record(bool autoStore)
    {
        await using var consumer =
            await SubscribeAsync(InGroup with { AutoCommit = false, AutoStoreOffsets = autoStore });
        await using var producer = Client.CreateProducer<string, int>(new() { TransactionalId = Topic });
        await TakeAsync(consumer, 1);

        await foreach (var _ in consumer.ReadAsync(Token).Take(1))
        {
            await using var transaction = await producer.BeginTransactionAsync(consumer, Token);
            await Assert.ThrowsAsync<RequestException>(() => transaction.CommitAsync(Token));
        }

        Assert.Equal(Numbers(0, 2), await TakeAsync(consumer, 2));
    }

    [Theory]
    [InlineData("default", 1)]
    [InlineData("record", 0)]
    [InlineData("batches", 0)]
    [InlineData("next batch", 0)]
    [InlineData("transform", 0)]
    public async Task A_callback_that_returns_after_its_cancellation_can_leave_its_record(string kind, int next)
    {
        await using var consumer = await SubscribeAsync(InGroup with { AutoCommit = false, MaxBatchRecords = 1 });
        await using var producer = Client.CreateProducer<string, int>(new() { TransactionalId = Topic });
        using CancellationTokenSource stop = new();
        RetryOptions retry = new() { RedeliverCancelled = true };

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => kind switch
        {
            "default" => consumer.ConsumeAsync((_, _) => stop.CancelAsync(), stop.Token),
            "record" => consumer.ConsumeAsync((_, _) => stop.CancelAsync(), retry, stop.Token),
            "batches" => consumer.ConsumeBatchesAsync((_, _) => stop.CancelAsync(), retry, stop.Token),
            "next batch" => consumer.ConsumeNextBatchAsync((_, _) => stop.CancelAsync(), stop.Token),
            _ => consumer.TransformAsync(producer, (_, _) => new(stop.CancelAsync()), stop.Token),
        });

        Assert.Equal(Numbers(next, 1), await TakeAsync(consumer, 1));
    }

    private async Task<IBrokerConsumer<string, int>> SubscribeAsync(ConsumerOptions options)
    {
        await FillAsync(1, 20);
        var consumer = Client.CreateConsumer<string, int>(options);
        consumer.Subscribe(Topic);
        return consumer;
    }
}
