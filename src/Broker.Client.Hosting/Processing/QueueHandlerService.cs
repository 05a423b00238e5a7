using Broker.Client.Handling;
using Broker.Client.Queues.Consuming;
using Broker.Client.Telemetry;
using Broker.Client.TestTime;
using Broker.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting.Processing;

/// <summary>Owns a queue handler's consumer, and runs one read loop on it for each concurrent call.</summary>
internal sealed class QueueHandlerService<TKey, TValue, THandler>(
    IQueueConsumer<TKey, TValue> consumer,
    ClientOptions clientOptions,
    QueueHandlerOptions options,
    HandlerPipeline<THandler> pipeline,
    IServiceScopeFactory scopes,
    HandlerStatus status) : BackgroundService, IAsyncDisposable, IWorker
    where THandler : notnull
{
    private const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing;

    private static readonly TimeSpan ReadRetryPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan OverdueCloseTimeout = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _abort = new();
    private readonly TimeProvider _clock = clientOptions.Clock;
    private readonly ILogger _log = GuardedLogger.Create(clientOptions.LoggerFactory, HandlerTelemetry.LogCategory);
    private CancellationToken _hostStopping;
    private bool _isStopOverdue;

    /// <summary>Null if the handler is an <see cref="IQueueHandler{TKey, TValue}"/>. The service owns it.</summary>
    public IReplier<TKey, TValue>? Replier { get; init; }

    /// <summary>Null for a consumer without a cluster.</summary>
    public QueueSetup? Setup { get; init; }

    private string Group => options.Consumer.GroupId!;

    private TimeProvider RetryClock => clientOptions.HandlerClock ?? _clock;

    private JobGate Gate => field ??= new(
        options.CircuitBreaker is { } breaker ? new(breaker.ToSettings(), Group, RetryClock, _log) : null,
        options.MaxConcurrency,
        options.MaxBackoff,
        () => consumer.HasDeadLetterTopic ?? Setup?.HasDeadLetterTopic ?? true,
        _clock);

    private JobProcessor<TKey, TValue, THandler> Processor =>
        field ??= new(options, pipeline, Replier, scopes, Gate.Breaker, status, _clock, _log, _abort.Token);

    /// <summary>Fails for an invalid topic, and for a missing dependency, which would fail every record.</summary>
    public override async Task StartAsync(CancellationToken token)
    {
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            pipeline.Resolve(scope.ServiceProvider);
            var lifetime = scope.ServiceProvider.GetService<IHostApplicationLifetime>();
            _hostStopping = lifetime?.ApplicationStopping ?? default;
        }

        (consumer as QueueConsumer<TKey, TValue>)?.RefundsOnClose = true;
        consumer.Subscribe(status.Topics);
        status.IsQueueMember = () => consumer.IsMember;
        status.SerdeOutage = () => (consumer as QueueConsumer<TKey, TValue>)?.SerdeOutage;
        status.Stall = Processor.DescribeStall;
        status.Unreadable =
            () => (consumer as QueueConsumer<TKey, TValue>)?.FindUnreadable(options.StalledAfter!.Value);
        status.Outage = Processor.DescribeOutage;
        clientOptions.Workers?.Add(this);
        await base.StartAsync(token).ConfigureAwait(false);
    }

    public Task<string?> FindWorkAsync(CancellationToken token) => Task.FromResult(Processor.FindWork());

    public override async Task StopAsync(CancellationToken token)
    {
        await base.StopAsync(token).ConfigureAwait(false);
        _isStopOverdue = token.IsCancellationRequested;
        await _abort.CancelAsync().ConfigureAwait(Quietly);
    }

    /// <summary>Sends the acknowledgements and leaves the group before the container disposes the client.</summary>
    public async ValueTask DisposeAsync()
    {
        clientOptions.Workers?.Remove(this);
        base.Dispose();
        await _abort.CancelAsync().ConfigureAwait(Quietly);
        TimeSpan limit = _isStopOverdue ? OverdueCloseTimeout : Timeout.InfiniteTimeSpan;
        await consumer.DisposeAsync().AsTask().WaitAsync(limit, _clock).ConfigureAwait(Quietly);
        if (Replier is not null)
            await Replier.DisposeAsync().ConfigureAwait(false);
    }

    public override void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    protected override async Task ExecuteAsync(CancellationToken token)
    {
        // The host stops services one at a time. Its earlier signal lets all handlers drain in parallel.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(token, _hostStopping);
        CancellationToken stopping = stop.Token;
        if (Setup is not null)
        {
            await Task.WhenAny(Setup.RunAsync(stopping).Observed(), Setup.MayRead).ConfigureAwait(false);

            // A queue's group reads only committed records, and other share groups read all.
            _ = TransactionWatch.RunAsync(
                Setup.Client, () => consumer.Assignment.Where(each => each.Topic == Group), options.StuckAfter, status,
                stopping).Observed();
        }

        Task[] loops =
            [.. Enumerable.Range(0, options.MaxConcurrency).Select(_ => Task.Run(() => ReadAsync(stopping), stopping))];
        Task first = await Task.WhenAny([.. loops, Task.Delay(Timeout.Infinite, stopping)]).ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);

        Task drained = DrainAsync(loops);
        await drained.WaitAsync(options.DrainTimeout, _clock, _abort.Token).ConfigureAwait(Quietly);
        if (!drained.IsCompleted)
            _log.DrainIncomplete(Group);
        await _abort.CancelAsync().ConfigureAwait(Quietly);
        await consumer.DisposeAsync().ConfigureAwait(false);
        if (first.IsFaulted)
            await first.ConfigureAwait(false);
    }

    private async Task DrainAsync(Task[] loops)
    {
        await Task.WhenAll(loops).ConfigureAwait(Quietly);
        await Gate.WhenDetachedEndAsync().ConfigureAwait(Quietly);
    }

    private async Task ReadAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await foreach (QueueRecord<TKey, TValue> record in consumer.ReadAsync(stopping).ConfigureAwait(false))
                    await Gate.RunAsync(Processor.JobOf(record), stopping).ConfigureAwait(false);
            }
            catch (Exception e) when (e is RequestException or ProtocolException or UnreachableException or IOException)
            {
                // One loop reports for all, and the others keep reading the partitions that work.
                if (!status.Failures.TryAdd(this, e.Message))
                {
                    // A broker without selectors fails every read at once.
                    if (e is RequestException { Code: ErrorCode.UnsupportedVersion })
                        await Task.Delay(ReadRetryPause, _clock, stopping).ConfigureAwait(Quietly);
                    continue;
                }

                _log.ReadFailed(e, Group);
                await Task.Delay(ReadRetryPause, _clock, stopping).ConfigureAwait(Quietly);
                status.Failures.TryRemove(this, out _);
            }
        }
    }
}
