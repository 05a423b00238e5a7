using System.Diagnostics;
using Broker.Client.Producing;
using Broker.Client.Queues;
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
    IQueueClient queues,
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
    private static readonly TimeSpan InPlaceRetryPause = TimeSpan.FromSeconds(1);

    /// <summary>The requester reports its own timeout before the handler's arrives as a reply.</summary>
    private static readonly TimeSpan ReplyGrace = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan OverdueCloseTimeout = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _abort = new();
    private readonly TimeProvider _clock = clientOptions.Clock;
    private readonly TimeProvider _retryClock = clientOptions.HandlerClock ?? clientOptions.Clock;
    private readonly TimedCalls _calls = new(options.CallTimeout, clientOptions.Clock);
    private readonly ILogger _log = GuardedLogger.Create(clientOptions.LoggerFactory, HandlerTelemetry.LogCategory);
    private readonly RecentCalls _recent = new(clientOptions.Clock);
    private JobGate? _gate;
    private CancellationToken _hostStopping;
    private bool _hasDeadLetterTopic;
    private bool _isStopOverdue;
    private long _lastCall;
    private int _runningCalls;

    /// <summary>Null if the handler is an <see cref="IQueueHandler{TKey, TValue}"/>. The service owns it.</summary>
    public IReplier<TKey, TValue>? Replier { get; init; }

    public Func<string, Task> WhenDeclared { get; init; } = _ => Task.CompletedTask;

    private string Group => options.Consumer.GroupId!;

    private bool MustKeepFailures => options.SafeDefaults && !(consumer.HasDeadLetterTopic ?? _hasDeadLetterTopic);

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
        status.Stall = DescribeStall;
        status.Unreadable =
            () => (consumer as QueueConsumer<TKey, TValue>)?.FindUnreadable(options.StalledAfter!.Value);
        if (options.CircuitBreaker is { } breaker)
            _gate = new(new(breaker, Group, _retryClock, _log), options.MaxConcurrency, _clock);
        status.Outage = () => _gate?.Breaker.Describe() ?? _recent.Describe();
        clientOptions.Workers?.Add(this);
        await base.StartAsync(token).ConfigureAwait(false);
    }

    public Task<string?> FindWorkAsync(CancellationToken token) => Task.FromResult(
        Volatile.Read(ref _runningCalls) > 0 || _gate?.Breaker.IsProbing == true
            ? $"handler '{Group}' runs its call of {Volatile.Read(ref _lastCall)}"
            : null);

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
        if (options.SafeDefaults)
            await ConfigureGroupAsync(stopping).ConfigureAwait(false);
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
        await (_gate?.WhenDetachedEndAsync() ?? Task.CompletedTask).ConfigureAwait(Quietly);
    }

    private async Task ConfigureGroupAsync(CancellationToken stopping)
    {
        // Otherwise the defaults and their dead-letter topic would take the place of the declared ones.
        await WhenDeclared(Group).WaitAsync(stopping).ConfigureAwait(Quietly);

        // Partitions work without the metadata quorum, so a member does not wait for it indefinitely.
        for (int attempts = 0; attempts < 2 && !stopping.IsCancellationRequested; attempts += consumer.IsMember ? 1 : 0)
        {
            try
            {
                _hasDeadLetterTopic = await queues.ApplySafeDefaultsAsync(Group, stopping).ConfigureAwait(false);
                break;
            }
            catch (RequestException e) when (e.Code is not (ErrorCode.RequestTimedOut or ErrorCode.NotController
                or ErrorCode.NetworkException or ErrorCode.BrokerNotAvailable or ErrorCode.UnknownTopicOrPartition))
            {
                _log.GroupNotConfigured(Group, e.Message);
                break;
            }
            catch (Exception e) when (e is RequestException or UnreachableException or ProtocolException or IOException)
            {
                status.Failures[this] = e.Message;
                _log.ReadFailed(e, Group);
                await Task.Delay(ReadRetryPause, _clock, stopping).ConfigureAwait(Quietly);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                break;
            }
        }

        status.Failures.TryRemove(this, out _);
    }

    private async Task ReadAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await foreach (QueueRecord<TKey, TValue> record in consumer.ReadAsync(stopping).ConfigureAwait(false))
                    await ProcessAsync(record, stopping).ConfigureAwait(false);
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

    private Task ProcessAsync(QueueRecord<TKey, TValue> record, CancellationToken stopping) =>
        _gate?.RunAsync(detach => ProcessAsync(record, _gate, detach, stopping)) ?? RunAsync(record, default, stopping);

    private async Task ProcessAsync(
        QueueRecord<TKey, TValue> record, JobGate gate, TaskCompletionSource detach, CancellationToken stopping)
    {
        var job = (RecordLock)record.Lock;
        bool isReleaseFree = consumer.HasDeadLetterTopic is not null;
        while (await gate.EnterAsync(IdOf(record), job, isReleaseFree, detach, stopping).ConfigureAwait(false)
            is { } permit)
        {
            try
            {
                if (!await RunAsync(record, permit, stopping).ConfigureAwait(false))
                    return;
            }
            finally
            {
                gate.Exit(permit);
            }
        }
    }

    /// <summary>Returns true if the record is still locked, and must wait for the circuit breaker.</summary>
    private async Task<bool> RunAsync(QueueRecord<TKey, TValue> record, CallPermit permit, CancellationToken stopping)
    {
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(record.Lock.Lost, _abort.Token);
        ITimer watchdog =
            _clock.CreateTimer(_ => ReportStuck(record), null, options.StuckAfter, Timeout.InfiniteTimeSpan);
        try
        {
            // A handler that ignores its token would otherwise occupy its loop unnoticed.
            using var lost = record.Lock.Lost.Register(
                () => status.Stuck[record] = $"{NameOf(record)} is still running after its lock ended");
            while (await AttemptAsync(record, permit, cancel.Token).ConfigureAwait(false) is var (kept, isExcused))
            {
                if (isExcused)
                    return true;
                string reason = SerdeUnavailableException.IsCauseOf(kept)
                    ? "a serde is unavailable"
                    : "its group has no dead-letter topic";
                status.Failures[record] = $"{NameOf(record)} is retried in place, because {reason}: {kept.Message}";
                record.Lock.Acknowledge(AckType.Renew);
                await Task.Delay(InPlaceRetryPause, _clock, stopping).ConfigureAwait(Quietly);
                if (stopping.IsCancellationRequested || cancel.IsCancellationRequested)
                    break;
            }

            return false;
        }
        finally
        {
            await watchdog.DisposeAsync().ConfigureAwait(false);
            status.Failures.TryRemove(record, out _);
            status.Stuck.TryRemove(record, out _);
        }
    }

    private string? DescribeStall() => status.Stuck.Count >= options.MaxConcurrency
        && _clock.GetElapsedTime(Volatile.Read(ref _lastCall)) > options.StalledAfter
            ? HandlerStatus.StallOf(options.MaxConcurrency, options.StalledAfter.Value)
            : null;

    private void ReportStuck(QueueRecord<TKey, TValue> record)
    {
        status.Stuck.TryAdd(record, $"{NameOf(record)} has been in progress for over {options.StuckAfter}");
        _log.Stuck(Group, NameOf(record), options.StuckAfter);
    }

    private static RecordId IdOf(QueueRecord<TKey, TValue> record) => new(record.Partition, record.Offset);

    private static string NameOf(QueueRecord<TKey, TValue> record) => $"{record.Partition} offset {record.Offset}";

    /// <summary>Returns the error if the record stays locked: the group would discard it, or it is blameless.</summary>
    private async Task<(Exception Error, bool IsExcused)?> AttemptAsync(
        QueueRecord<TKey, TValue> record, CallPermit permit, CancellationToken token)
    {
        TimeSpan? left = Replier?.TimeLeft(record);
        if (left < TimeSpan.Zero)
        {
            _recent.Add(IdOf(record), new TimeoutException("the request's timeout had passed before its turn"));
            _log.RequestOverdue(Group, record.Partition, record.Offset);
            record.Accept();
            return null;
        }

        long started = _clock.GetTimestamp();

        // A probe has waited for the circuit, so its request may have too little time left for any call to succeed.
        TimeSpan? limit =
            options.FollowsRequestTimeout && !permit.IsProbe && left is { Days: 0 } ? left + ReplyGrace : null;
        Exception? error = record.Error ?? await CallAsync(record, limit, token).ConfigureAwait(false);
        HandlerTelemetry.Duration.Record(
            _clock.GetElapsedTime(started).TotalSeconds, HandlerTelemetry.Tags(Group, record.Partition.Topic, error));

        AckType outcome = AckType.Accept;
        if (error is not null)
        {
            if (Activity.Current is { Source.Name: ClientTelemetry.Name } span)
                span.SetTag("error.type", error.GetType().FullName).SetStatus(ActivityStatusCode.Error, error.Message);
            if (_abort.IsCancellationRequested)
                return null; // closing the consumer releases the record without a backoff
            bool isOutage = SerdeUnavailableException.IsCauseOf(error);
            bool retries = isOutage
                || (record.Error is null && (token.IsCancellationRequested || ShouldRetry(record, ref error)));
            if (!isOutage && !token.IsCancellationRequested)
            {
                _recent.Add(IdOf(record), error);

                // The requester chose that timeout, so it is no evidence of an outage.
                bool isOverdue =
                    limit is not null && error is TimeoutException && Replier!.TimeLeft(record) < TimeSpan.Zero;
                bool isExcused = retries && !isOverdue
                    && _gate?.Failed(permit, IdOf(record), (RecordLock)record.Lock, error) == true;
                if (isExcused && !record.Lock.IsAcknowledged)
                    return (error, true);
            }

            if (!retries && Replier?.HasReplyAddress(record) == true)
            {
                _log.RequestFailed(error, Group, record.Partition, record.Offset);
                if (await ReportAsync(record, error, token).ConfigureAwait(false) is not { } unsent)
                {
                    record.Accept();
                    return null;
                }

                retries = unsent is ReplyNotSentException || token.IsCancellationRequested;
                error = new AggregateException("the request failed, and its error can't be sent either", error, unsent);
            }

            bool keeps = (isOutage || MustKeepFailures) && (retries || record.Error is not null)
                && !record.Lock.IsAcknowledged;
            outcome = retries ? AckType.Release : AckType.Reject;
            if (retries || keeps)
                _log.DeliveryFailed(error, Group, record.DeliveryCount, record.Partition, record.Offset);
            else
                _log.Rejected(error, Group, record.Partition, record.Offset);
            if (keeps)
                return (error, false);
            record.Lock.SetError($"{error.GetType().FullName}: {error.Message}");
        }
        else if (record.Lock is RecordLock { Type: AckType.Release } released)
        {
            _recent.Add(IdOf(record), new InvalidOperationException(released.Error ?? "the handler released its job"));
        }
        else if (record.Lock is not RecordLock { Type: AckType.Reject })
        {
            _recent.Add(IdOf(record), null);
            if (!record.Record.IsTombstone)
                _gate?.Breaker.Succeeded(permit, IdOf(record));
        }

        try
        {
            if (!record.Lock.IsAcknowledged)
                record.Lock.Acknowledge(outcome);
        }
        catch (InvalidOperationException) when (record.Lock.IsAcknowledged)
        {
            // A call that outlived its CallTimeout has just acknowledged the record itself.
        }

        return null;
    }

    private async Task<Exception?> CallAsync(QueueRecord<TKey, TValue> record, TimeSpan? limit, CancellationToken token)
    {
        // Outside the try block: a disposed container is not the record's fault.
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        Task? reply = null;
        Interlocked.Increment(ref _runningCalls);
        try
        {
            Volatile.Write(ref _lastCall, _clock.GetTimestamp());
            await _calls.RunAsync(scope, HandleAsync, token, limit).ConfigureAwait(false);
            if (reply is not null)
                await Replier!.ReplyAsync(record, reply, token).ConfigureAwait(false);
            return null;
        }
        catch (Exception e)
        {
            return e;
        }
        finally
        {
            Interlocked.Decrement(ref _runningCalls);
        }

        Task HandleAsync(IServiceProvider services, CancellationToken cancel)
        {
            (record.Lock as RecordLock)?.Call = PostedRecords.Current;
            return pipeline.RunAsync(services, [record.Record], handler => Call(handler, cancel), cancel);
        }

        Task Call(THandler handler, CancellationToken cancel) => Replier is null
            ? ((IQueueHandler<TKey, TValue>)handler).HandleAsync(record, cancel)
            : reply = Replier.CallAsync(handler, record, cancel);
    }

    /// <summary>Returns why the error could not be sent to the requester, or null.</summary>
    private async Task<Exception?> ReportAsync(
        QueueRecord<TKey, TValue> record, Exception error, CancellationToken token)
    {
        try
        {
            await Replier!.ReportAsync(record, error, token).ConfigureAwait(false);
            return null;
        }
        catch (Exception e)
        {
            return e;
        }
    }

    private bool ShouldRetry(QueueRecord<TKey, TValue> record, ref Exception error)
    {
        try
        {
            return error is ReplyNotSentException
                || (options.ShouldRetry?.Invoke(error) ?? Replier?.HasReplyAddress(record) != true);
        }
        catch (Exception e)
        {
            error = new AggregateException("ShouldRetry threw an exception", error, e);
            return true;
        }
    }
}
