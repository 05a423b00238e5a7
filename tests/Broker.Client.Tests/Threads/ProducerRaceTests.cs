using Broker.Client.Producing;
using Broker.Interleaving;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Xunit;
using static Broker.Client.Tests.Threads.MemoryCluster;

namespace Broker.Client.Tests.Threads;

public sealed class ProducerRaceTests
{
    [Fact]
    public void Records_are_stored_once_and_in_order() => Interleavings.Explore(seeds: 50, scenario: async run =>
    {
        List<int> log = [];
        int requests = 0;
        int lost = run.Random.Next(4);
        MemoryCluster cluster = new(run);
        Serve(cluster, batch =>
        {
            if (requests++ == lost)
                cluster.Disconnect();
            return Store(batch, log);
        });
        ProducerOptions options = new() { BatchBytes = 110, BufferBytes = 200, Linger = TimeSpan.FromMilliseconds(5) };
        await using Producer producer = cluster.Client.CreateProducer(options);

        await Task.WhenAll(
            run.Start(() => Task.WhenAll(Send(0))),
            run.Start(() => run.Time.Advance(options.Linger)),
            run.Start(async () =>
            {
                Task[] sends = Send(10);
                await producer.FlushAsync(Never);
                Assert.All(sends, send => Assert.True(send.IsCompletedSuccessfully));
            }));

        Assert.Equal([0, 1, 2, 3, 10, 11, 12, 13], log.OrderBy(value => value >= 10));

        Task[] Send(int first) => [.. Enumerable.Range(first, 4).Select(value => SendAsync(producer, value))];
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Disposal_ends_every_send(bool aborts) => Interleavings.Explore(seeds: 30, scenario: async run =>
    {
        List<int> log = [];
        MemoryCluster cluster = new(run);
        Serve(cluster, batch => Store(batch, log));
        Producer producer = cluster.Client.CreateProducer(
            new() { BatchBytes = 1, BufferBytes = 80, CloseTimeout = aborts ? TimeSpan.Zero : null });
        await SendAsync(producer, 0);
        Task[] sends = [SendAsync(producer, 1), SendAsync(producer, 2), Task.CompletedTask];

        await Task.WhenAll(
            run.Together(() => sends[2] = SendAsync(producer, 3), () => run.Time.Advance(TimeSpan.FromSeconds(1))),
            run.Start(() => producer.DisposeAsync().AsTask()));
        run.WaitUntilIdle();

        Assert.All(sends, (send, index) =>
        {
            Exception? error = send.Exception?.InnerException;
            Assert.True(send.IsCompleted && (aborts || error is null or ObjectDisposedException));
            if (error is not RequestException { MayHaveBeenWritten: true })
                Assert.Equal(error is null, log.Contains(index + 1));
        });
    });

    [Fact]
    public void A_log_sink_may_send_records() => Interleavings.Explore(seeds: 50, scenario: async run =>
    {
        MemoryCluster cluster = new(run);
        int requests = 0;
        Serve(cluster, _ => requests++ == 0 ? ErrorCode.PolicyViolation : ErrorCode.None);
        await using Producer producer = cluster.Client.CreateProducer();
        TaskCompletionSource<Task> logged = new();
        cluster.Log.Sink = () => logged.SetResult(SendAsync(producer, 1));

        Task refused = SendAsync(producer, 0);
        run.WaitUntil(() => cluster.Log.Containing("Failed to send").Length > 0);

        await Task.WhenAll(SendAsync(producer, 2), logged.Task.Unwrap());
        await Assert.ThrowsAsync<RequestException>(() => refused);
    });

    [Fact]
    public void A_log_sink_that_throws_stops_nothing() => Interleavings.Explore(seeds: 5, scenario: async run =>
    {
        MemoryCluster cluster = new(run) { Log = { Sink = () => throw new ObjectDisposedException("sink") } };
        Queue<ErrorCode> results = new([ErrorCode.RequestTimedOut, ErrorCode.PolicyViolation, ErrorCode.None]);
        Serve(cluster, _ => results.Dequeue());
        await using Producer producer = cluster.Client.CreateProducer();

        await Assert.ThrowsAsync<RequestException>(() => SendAsync(producer, 0));
        await SendAsync(producer, 1);

        Assert.Equal(2, cluster.Log.Containing("send").Length);
    });

    [Fact]
    public void A_refused_send_does_not_fail_the_next_transaction() => Interleavings.Explore(async run =>
    {
        BrokerClient client = new MemoryCluster(run).Client;
        ProducerOptions options = new() { TransactionalId = "id" };
        BufferBudget budget = new(1000);
        BatchQueues queues = new(client.Options, options, budget);
        RecordAdmission admission = new(client.Options, options, client.MetadataCache, budget, queues);

        await run.Together(
            () => admission.Admit(new() { Topic = "t" }, Never, out _), () => admission.SetTransactionOpen(true));

        Assert.Null(queues.Rejection);
    });

    [Fact]
    public void An_offline_partition_keeps_to_its_budget() => Interleavings.Explore(seeds: 10, scenario: async run =>
    {
        List<int>[] logs = [[], []];
        bool isOffline = true;
        MemoryCluster cluster = new(run) { Broker = { Topics = { ["t"] = 2 } } };
        Serve(cluster, (partition, batch) =>
            partition == 0 && isOffline ? ErrorCode.NotLeaderOrFollower : Store(batch, logs[partition]));
        await using Producer producer =
            cluster.Client.CreateProducer(new() { BatchBytes = 1, BufferBytes = 200, MaxBufferBytesPerPartition = 60 });
        using CancellationTokenSource cancel = new();

        Task[] waiting = Send(0, 0, 8, Never);
        Task cancelled = Send(0, 99, 1, cancel.Token)[0];
        await Task.WhenAll(Send(1, 0, 4, Never));
        Assert.DoesNotContain(waiting, send => send.IsCompleted);
        await run.Together(cancel.Cancel, () => waiting = [.. waiting, .. Send(0, 8, 2, Never)]);
        isOffline = false;
        await producer.FlushAsync(Never);

        Assert.True(cancelled.IsCanceled && Array.TrueForAll(waiting, send => send.IsCompletedSuccessfully));
        Assert.Equal(Enumerable.Range(0, 10), logs[0]);
        Assert.Equal(Enumerable.Range(0, 4), logs[1]);

        Task[] Send(int partition, int first, int count, CancellationToken token) =>
        [
            .. Enumerable.Range(first, count).Select(value =>
                producer.SendAsync(new() { Topic = "t", Partition = partition, Value = new[] { (byte)value } }, token)),
        ];
    });

    [Fact]
    public void A_wait_for_a_partition_s_budget_times_out() => Interleavings.Explore(seeds: 3, scenario: async run =>
    {
        MemoryCluster cluster = new(run);
        Serve(cluster, _ => ErrorCode.NotLeaderOrFollower);
        await using Producer producer = cluster.Client.CreateProducer(
            new() { BatchBytes = 1, MaxBufferBytesPerPartition = 1, DeliveryTimeout = TimeSpan.FromMilliseconds(200) });

        Task[] sends = [.. Enumerable.Range(0, 5).Select(value => SendAsync(producer, value))];

        var last = await Assert.ThrowsAsync<RequestException>(() => sends[^1]);
        Assert.Contains("MaxBufferBytesPerPartition", last.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_cancelled_wait_for_the_buffer_blocks_no_other() => Interleavings.Explore(async run =>
    {
        BufferBudget budget = new(100);
        using CancellationTokenSource cancel = new();
        Assert.True(budget.TryReserve(60));
        Task large = budget.ReserveAsync(90, cancel.Token).AsTask();

        await Task.WhenAll(
            run.Start(() => budget.ReserveAsync(50, Never).AsTask()),
            run.Together(cancel.Cancel, () => budget.Release(20)),
            Assert.ThrowsAnyAsync<OperationCanceledException>(() => large));

        Assert.Equal((false, true), (budget.TryReserve(11), budget.TryReserve(10)));
    });

    private static Task<RecordPosition> SendAsync(Producer producer, int value) =>
        producer.SendAsync(new() { Topic = "t", Value = new[] { (byte)value } }, Never);

    private static void Serve(MemoryCluster cluster, Func<ReadOnlyMemory<byte>, ErrorCode> append) =>
        Serve(cluster, (_, batch) => append(batch));

    private static void Serve(MemoryCluster cluster, Func<int, ReadOnlyMemory<byte>, ErrorCode> append)
    {
        long ids = 0;
        cluster.Broker.On<InitProducerIdRequest>(
            ApiKey.InitProducerId, _ => new InitProducerIdResponse { ProducerId = new(++ids) });
        cluster.Broker.On<ProduceRequest>(ApiKey.Produce, request =>
        {
            ProduceResponse response = new();
            ProduceResponse.TopicProduceResponse topic = response.Responses.Add();
            topic.Name = "t";
            foreach (var data in request.TopicData.SelectMany(each => each.PartitionData))
            {
                var result = topic.PartitionResponses.Add();
                (result.Index, result.ErrorCode) = (data.Index, append(data.Index, data.Records.Memory));
            }

            return response;
        });
    }

    /// <summary>Appends to a log that has one producer, whose sequences are therefore offsets.</summary>
    private static ErrorCode Store(ReadOnlyMemory<byte> batch, List<int> log)
    {
        using RecordBatchReader reader = new();
        reader.Open(batch);
        if (reader.Header.BaseSequence != log.Count)
            return reader.Header.BaseSequence < log.Count ? ErrorCode.None : ErrorCode.OutOfOrderSequenceNumber;
        while (reader.TryRead(out RecordView record))
            log.Add(record.Value[0]);
        return ErrorCode.None;
    }
}
