using System.Diagnostics;
using Broker.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Client.Hosting.Processing;

/// <summary>Owns a queue handler's consumer, and runs one read loop on it for each concurrent call.</summary>
internal sealed class QueueHandlerService<TKey, TValue, THandler>(
    IQueueConsumer<TKey, TValue> consumer,
    ClientOptions clientOptions,
    QueueHandlerOptions options,
    IServiceScopeFactory scopes,
    HandlerStatus status) : BackgroundService, IAsyncDisposable
    where THandler : IQueueHandler<TKey, TValue>
{
    private const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing;

    private static readonly TimeSpan ReadRetryPause = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _abort = new();
    private readonly TimeProvider _clock = clientOptions.Clock;
    private readonly ILogger _log =
        clientOptions.LoggerFactory?.CreateLogger(HandlerTelemetry.LogCategory) ?? NullLogger.Instance;
    private CancellationToken _hostStopping;

    private string Group => options.Consumer.GroupId!;

    /// <summary>Fails for an invalid topic, and for a missing dependency, which would fail every record.</summary>
    public override async Task StartAsync(CancellationToken token)
    {
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            scope.ServiceProvider.GetRequiredService<THandler>();
            var lifetime = scope.ServiceProvider.GetService<IHostApplicationLifetime>();
            _hostStopping = lifetime?.ApplicationStopping ?? default;
        }

        consumer.Subscribe(status.Topics);
        status.IsQueueMember = () => consumer.IsMember;
        await base.StartAsync(token).ConfigureAwait(false);
    }

    public override async Task StopAsync(CancellationToken token)
    {
        await base.StopAsync(token).ConfigureAwait(false);
        await _abort.CancelAsync().ConfigureAwait(false);
    }

    /// <summary>Sends the acknowledgements and leaves the group before the container disposes the client.</summary>
    public async ValueTask DisposeAsync()
    {
        Dispose();
        await _abort.CancelAsync().ConfigureAwait(false);
        await consumer.DisposeAsync().ConfigureAwait(false);
    }

    protected override async Task ExecuteAsync(CancellationToken token)
    {
        // The host stops services one at a time. Its earlier signal lets all handlers drain in parallel.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(token, _hostStopping);
        CancellationToken stopping = stop.Token;
        Task[] loops =
            [.. Enumerable.Range(0, options.MaxConcurrency).Select(_ => Task.Run(() => ReadAsync(stopping), stopping))];
        Task first = await Task.WhenAny([.. loops, Task.Delay(Timeout.Infinite, stopping)]).ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);

        Task drained = Task.WhenAll(loops);
        await drained.WaitAsync(options.DrainTimeout, _clock, _abort.Token).ConfigureAwait(Quietly);
        if (!drained.IsCompleted)
            _log.DrainIncomplete(Group);
        await _abort.CancelAsync().ConfigureAwait(Quietly);
        await consumer.DisposeAsync().ConfigureAwait(false);
        if (first.IsFaulted)
            await first.ConfigureAwait(false);
    }

    private async Task ReadAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await foreach (QueueRecord<TKey, TValue> record in consumer.ReadAsync(stopping).ConfigureAwait(false))
                    await ProcessAsync(record).ConfigureAwait(false);
            }
            catch (Exception e) when (e is RequestException or ProtocolException or IOException)
            {
                // One loop reports for all, and the others keep reading the partitions that work.
                if (!status.Failures.TryAdd(this, e.Message))
                    continue;
                _log.ReadFailed(e, Group);
                await Task.Delay(ReadRetryPause, _clock, stopping).ConfigureAwait(Quietly);
                status.Failures.TryRemove(this, out _);
            }
        }
    }

    private async Task ProcessAsync(QueueRecord<TKey, TValue> record)
    {
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(record.Lock.Lost, _abort.Token);
        long started = _clock.GetTimestamp();
        Exception? error = record.Error ?? await CallAsync(record, cancel.Token).ConfigureAwait(false);
        HandlerTelemetry.Duration.Record(
            _clock.GetElapsedTime(started).TotalSeconds, HandlerTelemetry.Tags(Group, record.Partition.Topic, error));

        AckType outcome = AckType.Accept;
        if (error is not null)
        {
            if (Activity.Current is { Source.Name: ClientTelemetry.Name } span)
                span.SetTag("error.type", error.GetType().FullName).SetStatus(ActivityStatusCode.Error, error.Message);
            if (_abort.IsCancellationRequested)
                return; // closing the consumer releases the record without a backoff
            bool retries = record.Error is null && (cancel.IsCancellationRequested || ShouldRetry(ref error));
            outcome = retries ? AckType.Release : AckType.Reject;
            if (retries)
                _log.DeliveryFailed(error, Group, record.DeliveryCount, record.Partition, record.Offset);
            else
                _log.Rejected(error, Group, record.Partition, record.Offset);
        }

        if (!record.Lock.IsAcknowledged)
            record.Lock.Acknowledge(outcome);
    }

    private async Task<Exception?> CallAsync(QueueRecord<TKey, TValue> record, CancellationToken token)
    {
        // Outside the try block: a disposed container is not the record's fault.
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        try
        {
            await using var disposal = scope.ConfigureAwait(false);
            await scope.ServiceProvider.GetRequiredService<THandler>().HandleAsync(record, token).ConfigureAwait(false);
            return null;
        }
        catch (Exception e)
        {
            return e;
        }
    }

    private bool ShouldRetry(ref Exception error)
    {
        try
        {
            return options.ShouldRetry?.Invoke(error) ?? true;
        }
        catch (Exception e)
        {
            error = new AggregateException("ShouldRetry threw an exception", error, e);
            return true;
        }
    }
}
