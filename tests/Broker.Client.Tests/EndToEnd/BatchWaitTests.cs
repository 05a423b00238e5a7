using Xunit;

namespace Broker.Client.Tests.EndToEnd;

[Trait("Tier", "Default")]
public sealed class BatchWaitTests(SharedCluster shared) : ClusterTest(shared)
{
    private readonly List<int> _seen = [];

    private ConsumerOptions Waiting => InGroup with { MaxBatchRecords = 5, BatchWait = TimeSpan.FromMinutes(1) };

    [Fact]
    public async Task A_page_fills_and_is_committed_only_when_its_callback_returns()
    {
        await FillAsync(1, 2);
        await using var consumer = Join(Waiting);
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(Token);
        Task cancelled = consumer.ConsumeNextBatchAsync(AddAsync, cancel.Token);
        await UntilCollectedAsync(consumer, 2);
        await WriteAsync(1, [2]);
        await UntilCollectedAsync(consumer, 3);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        Task failed = consumer.ConsumeNextBatchAsync((_, _) => throw new IOException(), Token);
        await WriteAsync(1, Numbers(3, 9));
        await Assert.ThrowsAsync<IOException>(() => failed);
        await consumer.CommitAsync(Token);
        Assert.Equal(0, (await consumer.CommittedAsync(First, Token))?.Value ?? 0);

        foreach (int total in (int[])[5, 10])
        {
            Assert.Equal(5, await consumer.ConsumeNextBatchAsync(AddAsync, Token));
            Assert.Equal(total, (await consumer.CommittedAsync(First, Token))?.Value);
        }

        // Disposal commits none of the records that wait in a batch.
        Task<int> disposed = consumer.ConsumeNextBatchAsync(AddAsync, Token);
        await UntilCollectedAsync(consumer, 12);
        await consumer.DisposeAsync();
        Assert.Equal(0, await disposed);
        await using var next = Join(Waiting with { BatchWait = TimeSpan.FromMilliseconds(50) });
        Assert.Equal(2, await next.ConsumeNextBatchAsync(AddAsync, Token));
        Assert.Equal(Numbers(0, 12), _seen);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_commit_during_the_wait_excludes_the_collected_records(bool inTransaction)
    {
        await FillAsync(1, 7);
        await using var consumer = Join(Waiting with { AutoCommit = false });
        await using var producer = Client.CreateProducer<string, int>(new() { TransactionalId = Topic });
        var batches = consumer.ReadBatchesAsync(Token).GetAsyncEnumerator(Token);
        Assert.True(await batches.MoveNextAsync());
        Task<bool> next = batches.MoveNextAsync().AsTask();
        await UntilCollectedAsync(consumer, 7);

        await (inTransaction
            ? (await producer.BeginTransactionAsync(consumer, Token)).CommitAsync(Token)
            : consumer.CommitAsync(Token));

        Assert.Equal(5, (await consumer.CommittedAsync(First, Token))?.Value);
        await WriteAsync(1, Numbers(7, 3));
        Assert.True(await next);
        Assert.Equal(Numbers(5, 5), batches.Current.Select(record => record.Value));
        await batches.DisposeAsync();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_seek_during_the_wait_repeats_no_record_in_the_batch(int offset)
    {
        await FillAsync(1, 3);
        await using var consumer = Join(Waiting);
        Task<int> page = consumer.ConsumeNextBatchAsync(AddAsync, Token);
        await UntilCollectedAsync(consumer, 3);

        consumer.Seek(First, StartPosition.At(new(offset)));
        await WriteAsync(1, Numbers(3, 2));

        await page;
        Assert.Equal(Numbers(0, 5), _seen);
    }

    [Fact]
    public async Task Without_a_group_no_page_is_processed()
    {
        await FillAsync(1, 1);
        await using var consumer = Client.CreateConsumer<string, int>();
        await consumer.AssignAsync([First], Token);
        await Assert.ThrowsAsync<InvalidOperationException>(() => consumer.ConsumeNextBatchAsync(AddAsync, Token));
        Assert.Empty(_seen);
    }

    [Fact]
    public async Task A_rebalance_ends_the_wait()
    {
        await FillAsync(2, 1);
        await using var consumer =
            Join(Waiting with { BatchWait = TimeSpan.FromHours(1), MaxProcessingTime = TimeSpan.FromHours(2) });
        Task<int> page = consumer.ConsumeNextBatchAsync(AddAsync, Token);
        await UntilCollectedAsync(consumer, 1);
        await using var other = Join(Waiting);
        Assert.Equal(1, await page);
    }

    private IBrokerConsumer<string, int> Join(ConsumerOptions options)
    {
        var consumer = Client.CreateConsumer<string, int>(options);
        consumer.Subscribe(Topic);
        return consumer;
    }

    private async Task UntilCollectedAsync(IBrokerConsumer<string, int> consumer, int end)
    {
        while (!consumer.Assignment.Contains(First) || (await consumer.PositionAsync(First, Token)).Value != end)
            await Task.Delay(10, Token);
    }

    private Task AddAsync(ConsumedBatch<string, int> batch, CancellationToken token)
    {
        _seen.AddRange(batch.Select(record => record.Value));
        return Task.CompletedTask;
    }
}
