using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Broker.Client.Hosting.Processing;
using Broker.Interleaving;
using Broker.Model;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Client.Hosting.Tests.Threads;

public sealed class HandlerRaceTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private static CancellationToken Never => CancellationToken.None;

    [Fact]
    public void A_drain_leaves_no_gap_despite_retries() => Interleavings.Explore(seeds: 100, scenario: async run =>
    {
        TopicPartition partition = new("t", 0);
        HandlerOptions options = new() { MaxConcurrency = 2, StuckAfter = Second, Consumer = new() { GroupId = "g" } };
        HandlerStatus status = new("g", ["t"]);
        ConcurrentQueue<int> handled = [];
        (int calls, int failing, int drainAt) = (0, run.Random.Next(1, 5), run.Random.Next(1, 6));
        Binding binding = new(offset =>
            handled.Enqueue(Interlocked.Increment(ref calls) == failing ? throw new IOException() : offset));
        await using var consumer = BrokerClient.Create(OptionsOf(run)).CreateConsumer<byte[], byte[]>();

        RecordProcessor processor =
            new(options, binding, ScopesOf(binding), null!, status, run.Time, NullLogger.Instance);
        Dispatcher dispatcher =
            new((Consuming.ConsumerControl)consumer, options, run.Time) { Breaker = processor.Breaker };
        await dispatcher.AssignAsync([partition]);
        _ = dispatcher.RunAsync(processor, Never);
        _ = run.Start(() => run.Time.Advance(Second));
        for (int i = 0; i < 6; i++)
            dispatcher.Add(new() { Partition = partition, Offset = new(i), Key = [(byte)(i % 3)] });
        run.WaitUntil(() => handled.Count >= drainAt);

        Assert.True(await dispatcher.DrainAsync([partition], 60 * Second, Never));
        run.WaitUntilIdle();

        Assert.Equal(Enumerable.Range(0, handled.Count), handled.Order());
        Assert.All(handled.GroupBy(offset => offset % 3), key => Assert.Equal(key.Order().ToArray(), key.ToArray()));
        Assert.Empty(status.Stuck);
    });

    [Fact]
    public void An_abandoned_call_may_acknowledge() => Interleavings.Explore(seeds: 50, scenario: async run =>
    {
        OneRecord queue = new();
        using var service = await StartAsync(queue, OptionsOf(run), new() { CallTimeout = Second });

        run.WaitUntil(() => queue.Checks > 0);
        queue.TryAcknowledge(AckType.Accept);
        run.WaitUntilIdle();

        Assert.False(service.ExecuteTask!.IsCompleted);
    });

    [Fact]
    public void A_disposed_logger_does_not_fail_the_timer() => Interleavings.Explore(seeds: 5, scenario: async run =>
    {
        DisposedLogger log = new();
        using var service =
            await StartAsync(new(), OptionsOf(run) with { LoggerFactory = log }, new() { StuckAfter = Second });

        await Task.Delay(2 * Second, run.Time, Never);

        Assert.Equal(1, log.Calls);
    });

    private static ClientOptions OptionsOf(Run run) => ClientOptions.For("localhost:1") with
    {
        Clock = run.Time,
        OpenTunnel = (_, _) => throw new IOException("These scenarios have no broker."),
    };

    private static IServiceScopeFactory ScopesOf<T>(T service)
        where T : class =>
        new ServiceCollection().AddSingleton(service).BuildServiceProvider().GetRequiredService<IServiceScopeFactory>();

    private static async Task<QueueHandlerService<int, int, HungHandler>> StartAsync(
        OneRecord queue, ClientOptions client, QueueHandlerOptions options)
    {
        options = options with { MaxConcurrency = 1, Consumer = new() { GroupId = "g" } };
        QueueHandlerService<int, int, HungHandler> service =
            new(queue, client, options, new("g", []), ScopesOf(new HungHandler()), new("g", ["t"]));
        await service.StartAsync(Never);
        return service;
    }

    private sealed class Binding(Action<int> handle) : IHandlerBinding
    {
        public bool TakesBatches => false;

        public void Resolve(IServiceProvider scope) => throw new NotSupportedException();

        public ValueTask<Func<IServiceProvider, CancellationToken, Task>> BindAsync(
            PendingRecord[] batch, CancellationToken token) =>
            new((_, cancel) => Task.Run(() => handle((int)batch[0].Raw.Offset.Value), cancel));
    }

    private sealed class HungHandler : IQueueHandler<int, int>
    {
        public Task HandleAsync(QueueRecord<int, int> record, CancellationToken token) =>
            new TaskCompletionSource().Task;
    }

    /// <summary>A queue with one record, and that record's lock.</summary>
    private sealed class OneRecord : IQueueConsumer<int, int>, IRecordLock
    {
        private int _outcome;

        /// <summary>How often <see cref="IsAcknowledged"/> was read.</summary>
        public int Checks { get; private set; }

        public IReadOnlyList<TopicPartition> Assignment => [new("t", 0)];

        public bool IsMember => true;

        public CancellationToken Lost => Never;

        public bool IsAcknowledged
        {
            get
            {
                Checks++;
                return _outcome != 0;
            }
        }

        public bool TryAcknowledge(AckType type) => Interlocked.CompareExchange(ref _outcome, (int)type, 0) == 0;

        public void Acknowledge(AckType type)
        {
            if (!TryAcknowledge(type))
                throw new InvalidOperationException("The record was already acknowledged.");
        }

        public Task<AckResult> AcknowledgeAsync(AckType type) => throw new NotSupportedException();

        public void Subscribe(params IEnumerable<string> topics) => Assert.Equal(["t"], topics);

        public async IAsyncEnumerable<QueueRecord<int, int>> ReadAsync([EnumeratorCancellation] CancellationToken token)
        {
            yield return new(new() { Partition = Assignment[0] }, 1, this);
            await Task.Delay(Timeout.InfiniteTimeSpan, token);
        }

        public IAsyncEnumerable<IReadOnlyList<QueueRecord<int, int>>> ReadBatchesAsync(
            int maxRecords, CancellationToken token) => throw new NotSupportedException();

        public Task<IReadOnlyList<QueueRecord<int, int>>> ReceiveAsync(
            int maxRecords, TimeSpan timeout, CancellationToken token) => throw new NotSupportedException();

        public Task<long> FlushAsync(CancellationToken token) => throw new NotSupportedException();

        public ValueTask DisposeAsync() => default;
    }

    private sealed class DisposedLogger : ILoggerFactory, ILogger
    {
        public int Calls { get; private set; }

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId id, TState state, Exception? error, Func<TState, Exception?, string> format)
        {
            Calls++;
            throw new ObjectDisposedException(nameof(DisposedLogger));
        }

        public void Dispose()
        {
        }
    }
}
