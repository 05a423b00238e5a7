using Broker.Client.Consuming;
using Broker.Client.Telemetry;
using Broker.Client.TestTime;
using Broker.Model;
using Broker.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting.Processing;

/// <summary>Owns one handler's consumer and producer for the lifetime of the host.</summary>
internal sealed class HandlerService(
    BrokerClient client,
    ClientOptions clientOptions,
    ProducerOptions producerOptions,
    HandlerOptions options,
    IHandlerBinding binding,
    IServiceScopeFactory scopes,
    HandlerStatus status) : BackgroundService, IAsyncDisposable, IWorker
{
    private const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing;

    private static readonly TimeSpan ReadRetryPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CommitGrace = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _abort = new();
    private readonly CancellationTokenSource _shutdownExpired = new();
    private readonly TimeProvider _clock = clientOptions.Clock;
    private readonly ILogger _log = GuardedLogger.Create(clientOptions.LoggerFactory, HandlerTelemetry.LogCategory);
    private CancellationToken _hostStopping;
    private volatile Dispatcher? _dispatcher;

    /// <summary>Whether an operator provides the dead-letter topic.</summary>
    public bool VerifyOnly { get; init; }

    /// <summary>Fails for invalid options, and for a missing dependency, which would fail every record.</summary>
    public override async Task StartAsync(CancellationToken token)
    {
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            binding.Resolve(scope.ServiceProvider);
            var lifetime = scope.ServiceProvider.GetService<IHostApplicationLifetime>();
            _hostStopping = lifetime?.ApplicationStopping ?? default;
        }

        await client.CreateConsumer<byte[], byte[]>(options.Consumer).DisposeAsync().ConfigureAwait(false);
        if (!options.IsExactlyOnce)
            status.Confirm();
        clientOptions.Workers?.Add(this);
        await base.StartAsync(token).ConfigureAwait(false);
    }

    /// <summary>The consumer reports the records that it has not read yet.</summary>
    public Task<string?> FindWorkAsync(CancellationToken token) => Task.FromResult(
        status.Consumer?.IsMember != true ? $"handler '{status.Group}' is joining its group"
        : _dispatcher?.FindWork() is { } step ? $"handler '{status.Group}' is at step {step}"
        : null);

    public override async Task StopAsync(CancellationToken token)
    {
        await base.StopAsync(token).ConfigureAwait(false);
        await _shutdownExpired.CancelAsync().ConfigureAwait(false);
        await _abort.CancelAsync().ConfigureAwait(false);
    }

    /// <summary>Commits and leaves the group before the container disposes the client.</summary>
    public async ValueTask DisposeAsync()
    {
        clientOptions.Workers?.Remove(this);
        await _abort.CancelAsync().ConfigureAwait(false);
        base.Dispose();
        await (ExecuteTask ?? Task.CompletedTask).ConfigureAwait(Quietly);
    }

    public override void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    protected override async Task ExecuteAsync(CancellationToken token)
    {
        // The host stops services one at a time. Its earlier signal lets all handlers drain in parallel.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(token, _hostStopping);
        Producer? deadLetters = options.IsExactlyOnce ? null : client.CreateProducer(producerOptions with
        {
            Acks = Acks.All,
            Idempotent = true,
            KeepOutboxId = true,
            TransactionalId = null,
            CloseTimeout = TimeSpan.Zero,
        });
        DeadLetterTopicSetup setup = new(client, options, VerifyOnly, _log);
        RecordProcessor processor = new(
            options, binding, scopes, new(setup, deadLetters, options.Consumer.GroupId!, _clock), status, _clock, _log,
            clientOptions.HandlerClock)
        {
            NewOutput = options.IsExactlyOnce ? () => new(client.MetadataCache) : null,
        };
        status.Outage = processor.DescribeOutage;
        _ = PrepareAsync(setup, stop.Token).Observed();
        if (options.Consumer.Isolation != Isolation.ReadUncommitted)
        {
            _ = TransactionWatch
                .RunAsync(client, () => status.Consumer?.Assignment ?? [], options.StuckAfter, status, stop.Token)
                .Observed();
        }

        try
        {
            // A fenced static member stops the host: joining again would fence its replacement.
            await RetryAsync(
                () => ConsumeAsync(processor, stop.Token),
                error => error is not RequestException { Code: ErrorCode.FencedInstanceId },
                stop.Token).ConfigureAwait(false);
        }
        finally
        {
            clientOptions.Workers?.Remove(this);
            await stop.CancelAsync().ConfigureAwait(false);

            // Any unacknowledged dead letter belongs to a record that was not committed.
            if (deadLetters is not null)
                await deadLetters.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>A named topic may already have dead letters. The default one is created for the first.</summary>
    private async Task PrepareAsync(DeadLetterTopicSetup setup, CancellationToken stop)
    {
        while (options.DeadLetterTopic is [_, ..])
        {
            try
            {
                await setup.EnsureAsync(stop).ConfigureAwait(false);
                break;
            }
            catch (Exception e) when (!stop.IsCancellationRequested)
            {
                status.Stuck[setup] = $"a failed record would block its partition: {e.Message}";
                await Task.Delay(ReadRetryPause, _clock, stop).ConfigureAwait(false);
            }
        }

        status.Stuck.TryRemove(setup, out _);
    }

    private async Task ConsumeAsync(RecordProcessor processor, CancellationToken stop)
    {
        var consumer = client.CreateConsumer<byte[], byte[]>(options.Consumer);
        var control = (ConsumerControl)consumer;
        control.SkipCompleted();
        Dispatcher dispatcher = _dispatcher = new(control, options, _clock) { Breaker = processor.Breaker };
        consumer.Rebalance = new()
        {
            OnAssigned = (partitions, _) => dispatcher.AssignAsync(partitions),
            OnRevoked = (partitions, _) => DrainAsync(partitions, options.DrainTimeout),
            OnLost = (partitions, _) => DrainAsync(partitions, TimeSpan.Zero),
        };
        using CancellationTokenSource closed = new();
        Task dispatching = dispatcher.RunAsync(processor, closed.Token);
        Task committing = options.IsExactlyOnce
            ? new OutputCommitter(client, producerOptions, control, dispatcher, processor, status, _log)
                .RunAsync(closed.Token)
            : Task.CompletedTask;
        try
        {
            status.Consumer = consumer;
            status.Stall = dispatcher.DescribeStall;
            status.Unreadable = () => (status.Consumer as ConsumerControl)?.FindUnreadable(options.StalledAfter!.Value);
            consumer.Subscribe(status.Topics);

            // An error in one partition is no reason to leave the group.
            await RetryAsync(
                binding.TakesBatches ? ReadBatchesAsync : ReadAsync,
                error => error is ProtocolException or RequestException { Partition: not null },
                stop).ConfigureAwait(false);
        }
        finally
        {
            status.Consumer = null;
            await DrainAsync(consumer.Assignment, options.DrainTimeout).ConfigureAwait(false);
            await CloseAsync(control).ConfigureAwait(false);
            await closed.CancelAsync().ConfigureAwait(false);
            await dispatching.ConfigureAwait(Quietly);

            // A transaction that is left open ends with its timeout.
            await committing.Observed().WaitAsync(CommitGrace, _clock, CancellationToken.None).ConfigureAwait(Quietly);
        }

        async Task ReadAsync()
        {
            await foreach (var record in consumer.ReadAsync(stop).ConfigureAwait(false))
                dispatcher.Add(record);
        }

        async Task ReadBatchesAsync()
        {
            await foreach (var batch in consumer.ReadBatchesAsync(stop).ConfigureAwait(false))
                dispatcher.AddRange(batch);
        }

        async Task DrainAsync(IReadOnlyList<TopicPartition> partitions, TimeSpan timeout)
        {
            if (!await dispatcher.DrainAsync(partitions, timeout, _abort.Token).ConfigureAwait(false))
                _log.DrainIncomplete(status.Group);
        }
    }

    /// <summary>Commits and leaves within the host's timeout, or a moment later if the drain used that up.</summary>
    private async Task CloseAsync(ConsumerControl consumer)
    {
        Task closed = consumer.DisposeAsync().AsTask();
        await closed.WaitAsync(CommitGrace, _clock).ConfigureAwait(Quietly);
        using CancellationTokenRegistration abort = _shutdownExpired.Token.Register(consumer.AbortClose);
        await closed.ConfigureAwait(false);
    }

    private async Task RetryAsync(Func<Task> run, Func<Exception, bool> isRetriable, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await run().ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e) when (isRetriable(e))
            {
                _log.ReadFailed(e, status.Group);
                status.Failures[this] = e.Message;
                await Task.Delay(ReadRetryPause, _clock, stop).ConfigureAwait(Quietly);
                status.Failures.TryRemove(this, out _);
            }
        }
    }
}
