using System.Buffers;
using System.Collections.Concurrent;
using Broker.Model;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

[Trait("Tier", "Default")]
public sealed class AsyncSerdeTests(SharedCluster shared) : QueueTest(shared)
{
    private readonly TaskCompletionSource _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isDown = true;

    [Fact]
    public async Task Sends_keep_their_order_while_a_serde_waits_also_across_views()
    {
        await FillAsync(1, 0);
        ScriptedSerde serde = new((value, _) => value % 10 == 0 ? _gate.Task : Task.CompletedTask);
        await using var producer = Client.CreateProducer<string, int>(values: serde);
        IBrokerProducer<string, int> plain = producer.As<string, int>();

        Task[] sends =
        [
            .. Numbers(0, 40).Select(value => (value % 4) switch
            {
                0 => producer.SendAsync(Topic, null, value, Token),
                1 => plain.SendAsync(Topic, null, value, Token),
                2 => producer.PostAsync(Topic, null, value, Token).AsTask(),
                _ => producer.SendBatchAsync([new(Topic, null, value)], Token),
            }),
        ];
        Task flushed = producer.FlushAsync(Token);
        Assert.DoesNotContain(sends.Append(flushed), task => task.IsCompleted);
        _gate.SetResult();
        await flushed;

        Assert.Equal(Numbers(0, 40), await ValuesAsync(Topic));
        await Task.WhenAll(sends);
    }

    [Fact]
    public async Task A_synchronous_serde_copies_its_value_within_the_call_while_the_key_waits()
    {
        await FillAsync(1, 0);
        await using var producer = Client.CreateProducer<int, byte[]>(keys: new ScriptedSerde((_, _) => _gate.Task));
        byte[] reused = [1];

        Task sent = producer.SendAsync(Topic, 7, reused, Token);
        reused[0] = 2;
        _gate.SetResult();
        await sent;

        var record = Assert.Single(await ReadAllAsync<int, byte[]>(Topic));
        Assert.Equal((7, (byte)1), (record.Key, Assert.Single(record.Value!)));
    }

    [Fact]
    public async Task A_failed_or_hung_serde_fails_only_its_own_send()
    {
        await FillAsync(1, 0);
        using CancellationTokenSource cancel = new();
        ScriptedSerde serde = new((value, _) => value switch
        {
            1 => Task.FromException(new FormatException()),
            2 => _gate.Task,
            _ => Task.CompletedTask,
        });
        await using var producer = Client.CreateProducer<string, int>(values: serde);

        Task[] sends = [.. Numbers(0, 4).Select(value => producer.SendAsync(Topic, null, value, TokenOf(value)))];
        await cancel.CancelAsync();

        await Assert.ThrowsAsync<FormatException>(() => sends[1]);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sends[2]);
        await sends[3];
        Assert.Equal([0, 3], (await ValuesAsync(Topic)).ToList());

        await using var brief = Client.CreateProducer<string, int>(
            new() { DeliveryTimeout = TimeSpan.FromMilliseconds(50) }, values: serde);
        await Assert.ThrowsAsync<SerdeUnavailableException>(() => brief.SendAsync(Topic, null, 2, Token));

        CancellationToken TokenOf(int value) => value == 2 ? cancel.Token : Token;
    }

    [Fact]
    public async Task A_transaction_waits_for_its_serdes_and_fails_with_them_but_an_abort_does_not_wait()
    {
        await FillAsync(1, 0);
        ScriptedSerde serde = new((value, token) => value switch
        {
            0 => Task.Delay(Timeout.Infinite, token),
            1 => Task.FromException(new SerdeUnavailableException("down")),
            _ => _gate.Task,
        });
        await using var producer = Client.CreateProducer<string, int>(new() { TransactionalId = Topic }, values: serde);

        IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        Task hung = producer.SendAsync(Topic, null, 0, Token);
        await transaction.AbortAsync();
        await Assert.ThrowsAsync<RequestException>(() => hung);

        transaction = await producer.BeginTransactionAsync(Token);
        _ = producer.SendAsync(Topic, null, 1, Token);
        await Assert.ThrowsAsync<SerdeUnavailableException>(() => transaction.CommitAsync(Token));

        transaction = await producer.BeginTransactionAsync(Token);
        _ = producer.SendAsync(Topic, null, 2, Token);
        Task committed = transaction.CommitAsync(Token);
        _gate.SetResult();
        await committed;
        Assert.Equal(2, Assert.Single(await ValuesAsync(Topic)));
    }

    [Fact]
    public async Task Serdes_see_the_topic_the_field_and_the_headers_but_no_nulls()
    {
        await FillAsync(1, 0);
        ScriptedSerde serde = new(async (_, _) => await Task.Yield());
        ISerde<int?> nullable = Serdes.Nullable(serde);
        await using var producer = Client.CreateProducer(null, nullable, nullable);
        await producer.SendAsync(new(Topic, 1, null) { Headers = [new("first", null)] }, Token);
        await producer.SendAsync(new(Topic, null, 2) { Headers = [new("second", null)] }, Token);
        await using var consumer = Client.CreateConsumer(null, nullable, nullable);
        await consumer.AssignAsync([First], Token);

        var records = await consumer.ReadAsync(Token).Take(2).ToListAsync(Token);

        Assert.Equal<(int?, int?)>([(1, null), (null, 2)], records.Select(record => (record.Key, record.Value)));
        (string, bool, string)[] calls = [(Topic, true, "first"), (Topic, false, "second")];
        Assert.Equal(
            [.. calls, .. calls], serde.Contexts.Select(each => (each.Topic, each.IsKey, each.Headers[0].Key)));
    }

    [Fact]
    public async Task An_outage_holds_only_its_partition_and_commits_nothing_past_the_record()
    {
        await FillAsync(2, 10);
        ScriptedSerde serde = new((value, _) => value == 2 ? Outage() : Task.CompletedTask);
        await using var consumer = Client.CreateConsumer<string, int>(InGroup, values: serde);
        consumer.Subscribe(Topic);

        Assert.Equal([0, 1, 3, 5, 7, 9], (await TakeAsync(consumer, 6)).Order());
        await consumer.CommitAsync(Token); // accepts the record on which that loop ended
        Task<int[]> rest = TakeAsync(consumer, 4).AsTask();
        await UntilAsync(() => Log.Containing("offset 1 waits for its serde").Length > 0);
        await consumer.CommitAsync(Token);
        Assert.Equal(new Offset(1), await consumer.CommittedAsync(First, Token));
        _isDown = false;

        Assert.Equal([2, 4, 6, 8], (await rest).ToList());
    }

    [Fact]
    public async Task A_late_failure_can_be_skipped_and_a_seek_cancels_the_serde()
    {
        await FillAsync(1, 4);
        TaskCompletionSource<CancellationToken> hung = new(TaskCreationOptions.RunContinuationsAsynchronously);
        ScriptedSerde serde = new(async (value, token) =>
        {
            await Task.Yield();
            if (value == 0)
                throw new FormatException();
            if (value == 2 && hung.TrySetResult(token))
                await Task.Delay(Timeout.Infinite, token);
        });
        await using var consumer = Client.CreateConsumer<string, int>(values: serde);
        await consumer.AssignAsync([First], Token);

        var error = await Assert.ThrowsAsync<RecordDeserializationException>(() => TakeAsync(consumer, 1).AsTask());
        Assert.IsType<FormatException>(error.InnerException);
        consumer.Skip(error);
        Task<int[]> read = TakeAsync(consumer, 2).AsTask();
        CancellationToken abandoned = await hung.Task.WaitAsync(Token);
        consumer.Seek(First, StartPosition.At(new Offset(3)));

        Assert.Equal([1, 3], (await read).ToList());
        Assert.True(abandoned.IsCancellationRequested);
    }

    [Fact]
    public async Task An_outage_uses_up_no_delivery_of_a_queue_record()
    {
        await PrepareAsync(1, 1, "share.delivery.count.limit=1", "share.record.lock.duration.ms=600000");
        ScriptedSerde serde = new((_, _) => Outage());

        await using (var closed = Join(serde))
        {
            using CancellationTokenSource cancel = new();
            Task cancelled = closed.ReceiveAsync(1, Timeout.InfiniteTimeSpan, cancel.Token);
            await UntilDeliveriesAsync(1);
            await cancel.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

            var ended = closed.ReadAsync(Token).ToListAsync(Token).AsTask();
            await UntilDeliveriesAsync(2);
            await closed.DisposeAsync();
            Assert.Empty(await ended);
        }

        await using var consumer = Join(serde);
        var next = NextAsync(consumer).AsTask();
        await UntilDeliveriesAsync(3);
        _isDown = false;

        QueueRecord<string, int> record = await next;
        Assert.Equal((0, 1), (record.Value, record.DeliveryCount));
        Assert.Equal(AckResult.Confirmed, await record.AcceptAsync(Token));

        // Each delivery has its own copy of the bytes.
        Task UntilDeliveriesAsync(int deliveries) => UntilAsync(() => serde.Inputs.Count >= deliveries);
    }

    [Theory, InlineData(true), InlineData(false)]
    [Trait("Tier", "Full")]
    public async Task An_outage_may_outlast_the_lock_of_a_queue_record(bool canRenew)
    {
        await PrepareAsync(
            1,
            1,
            "share.delivery.count.limit=1",
            "share.record.lock.duration.ms=4000",
            $"share.renew.acknowledge.enable={(canRenew ? "true" : "false")}");
        ScriptedSerde serde = new((_, _) => Outage());
        await using var consumer = Join(serde);
        var next = NextAsync(consumer).AsTask();
        await UntilAsync(() => !serde.Inputs.IsEmpty);
        await Task.Delay(TimeSpan.FromSeconds(5), Token);
        _isDown = false;

        Assert.Equal(AckResult.Confirmed, await (await next).AcceptAsync(Token));
    }

    private Task Outage() => _isDown ? Task.FromException(new SerdeUnavailableException("down")) : Task.CompletedTask;

    private IQueueConsumer<string, int> Join(ScriptedSerde serde)
    {
        var consumer = Client.CreateQueueConsumer<string, int>(new() { GroupId = Topic }, values: serde);
        consumer.Subscribe(Topic);
        return consumer;
    }

    /// <summary>The bytes of <see cref="Serdes.Int32"/>, after a step that the test controls.</summary>
    private sealed class ScriptedSerde(Func<int, CancellationToken, Task> step) : IAsyncSerde<int>
    {
        public ConcurrentQueue<SerdeContext> Contexts { get; } = [];

        public ConcurrentDictionary<ReadOnlyMemory<byte>, int> Inputs { get; } = [];

        public async ValueTask SerializeAsync(
            int value, IBufferWriter<byte> output, SerdeContext context, CancellationToken token)
        {
            Contexts.Enqueue(context);
            await step(value, token);
            Serdes.Int32.Serialize(value, output);
        }

        public async ValueTask<int> DeserializeAsync(
            ReadOnlyMemory<byte> data, SerdeContext context, CancellationToken token)
        {
            Contexts.Enqueue(context);
            int value = Inputs[data] = Serdes.Int32.Deserialize(data.Span);
            await step(value, token);
            return value;
        }
    }
}
