using System.Reflection;
using Broker.Model;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

public sealed class InterruptedLoopTests(SharedCluster shared) : ClusterTest(shared)
{
    [Fact]
    public async Task The_next_loop_starts_with_the_interrupted_record_which_leaving_does_not_commit()
    {
        await using var consumer = await SubscribeAsync(InGroup);

        Assert.Equal(Numbers(0, 10), await TakeAsync(consumer, 10));
        Assert.Equal(Numbers(9, 5), await TakeAsync(consumer, 5));
        await consumer.UnsubscribeAsync();

        Assert.Equal(new Offset(13), await consumer.CommittedAsync(First, Token));
    }

    [Fact]
    public async Task Pages_follow_each_other_if_each_is_committed()
    {
        await using var consumer = await SubscribeAsync(InGroup);

        for (int first = 0; first < 20; first += 5)
        {
            Assert.Equal(Numbers(first, 5), await TakeAsync(consumer, 5));
            await consumer.CommitAsync(Token);
        }

        Assert.Equal(new Offset(20), await consumer.CommittedAsync(First, Token));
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

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_interrupted_record_is_redelivered_unless_it_was_stored(bool autoStore)
    {
        await using var consumer = await SubscribeAsync(InGroup with { AutoStoreOffsets = autoStore });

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
        await using var consumer = await SubscribeAsync(InGroup with { AutoCommit = false });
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
    public async Task A_transaction_in_a_later_loop_processes_the_interrupted_record_first(bool autoStore)
    {
        await using var consumer =
            await SubscribeAsync(InGroup with { AutoCommit = false, AutoStoreOffsets = autoStore });
        await using var producer = Client.CreateProducer<string, int>(new() { TransactionalId = Topic });
        await TakeAsync(consumer, 1);

        await foreach (var record in consumer.ReadAsync(Token).Take(1))
        {
            Assert.Equal(0, record.Value);
            await using var transaction = await producer.BeginTransactionAsync(consumer, Token);
            await transaction.CommitAsync(Token);
        }

        Assert.Equal(Numbers(1, 2), await TakeAsync(consumer, 2));
    }

    [Theory]
    [InlineData("record")]
    [InlineData("wrapped")]
    [InlineData("batches")]
    [InlineData("next batch")]
    [InlineData("transform")]
    public async Task A_callback_that_returns_after_its_cancellation_leaves_its_record(string kind)
    {
        await using var consumer = await SubscribeAsync(InGroup with { AutoCommit = false, MaxBatchRecords = 1 });
        await using var producer = Client.CreateProducer<string, int>(new() { TransactionalId = Topic });
        using CancellationTokenSource stop = new();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => kind switch
        {
            "record" => consumer.ConsumeAsync((_, _) => stop.CancelAsync(), stop.Token),
            "wrapped" => Wrapper.Of(consumer).ConsumeAsync((_, _) => stop.CancelAsync(), stop.Token),
            "batches" => consumer.ConsumeBatchesAsync((_, _) => stop.CancelAsync(), stop.Token),
            "next batch" => consumer.ConsumeNextBatchAsync((_, _) => stop.CancelAsync(), stop.Token),
            _ => consumer.TransformAsync(producer, (_, _) => new(stop.CancelAsync()), stop.Token),
        });

        Assert.Equal(Numbers(0, 1), await TakeAsync(consumer, 1));
    }

    private async Task<IBrokerConsumer<string, int>> SubscribeAsync(ConsumerOptions options)
    {
        await FillAsync(1, 20);
        var consumer = Client.CreateConsumer<string, int>(options);
        consumer.Subscribe(Topic);
        return consumer;
    }

    /// <summary>A decorator, as an application writes one for logging.</summary>
    public class Wrapper : DispatchProxy
    {
        private object? _inner;

        public static T Of<T>(T inner)
        {
            T outer = Create<T, Wrapper>();
            ((Wrapper)(object)outer!)._inner = inner;
            return outer;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Invoke(_inner, args);
    }
}
