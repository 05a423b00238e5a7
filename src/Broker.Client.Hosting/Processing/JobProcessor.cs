using System.Diagnostics;
using Broker.Client.Handling;
using Broker.Client.Producing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting.Processing;

/// <summary>Makes a queue handler's calls, and classifies their results for the job gate. Thread-safe.</summary>
/// <param name="replier">Null if the handler is an <see cref="IQueueHandler{TKey, TValue}"/>.</param>
/// <param name="abort">Cancels the running calls at the end of a drain.</param>
internal sealed class JobProcessor<TKey, TValue, THandler>(
    QueueHandlerOptions options,
    HandlerPipeline<THandler> pipeline,
    IReplier<TKey, TValue>? replier,
    IServiceScopeFactory scopes,
    CircuitBreaker? breaker,
    HandlerStatus status,
    TimeProvider clock,
    ILogger log,
    CancellationToken abort)
    where THandler : notnull
{
    /// <summary>The requester reports its own timeout before the handler's arrives as a reply.</summary>
    private static readonly TimeSpan ReplyGrace = TimeSpan.FromMilliseconds(250);

    private readonly TimedCalls _calls = new(options.CallTimeout, clock);
    private readonly RecentCalls _recent = new(clock);
    private long _lastCall;
    private int _runningCalls;

    private string Group => options.Consumer.GroupId!;

    public Job JobOf(QueueRecord<TKey, TValue> record) => new HandledJob(this, record);

    public string? FindWork() => Volatile.Read(ref _runningCalls) > 0 || breaker?.IsProbing == true
        ? $"handler '{Group}' runs its call of {Volatile.Read(ref _lastCall)}"
        : null;

    public string? DescribeOutage() => breaker?.Describe() ?? _recent.Describe();

    public string? DescribeStall() => status.Stuck.Keys.OfType<Job>().Count() >= options.MaxConcurrency
        && clock.GetElapsedTime(Volatile.Read(ref _lastCall)) > options.StalledAfter
            ? HandlerStatus.StallOf(options.MaxConcurrency, options.StalledAfter.Value)
            : null;

    private async Task<JobFailure?> WatchAsync(Job job, QueueRecord<TKey, TValue> record, CallPermit permit)
    {
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(job.Lock.Lost, abort);
        ITimer watchdog = clock.CreateTimer(_ => ReportStuck(job), null, options.StuckAfter, Timeout.InfiniteTimeSpan);
        try
        {
            // A handler that ignores its token would otherwise occupy its loop unnoticed.
            using var lost =
                job.Lock.Lost.Register(() => status.Stuck[job] = $"{job} is still running after its lock ended");
            return await AttemptAsync(job, record, permit, cancel.Token).ConfigureAwait(false);
        }
        finally
        {
            await watchdog.DisposeAsync().ConfigureAwait(false);
            status.Stuck.TryRemove(job, out _);
        }
    }

    private void ReportStuck(Job job)
    {
        status.Stuck.TryAdd(job, $"{job} has been in progress for over {options.StuckAfter}");
        log.Stuck(Group, job.ToString(), options.StuckAfter);
    }

    private void ReportKept(Job job, string reason, Exception error) =>
        status.Failures[job] = $"{job} is retried in place, because {reason}: {error.Message}";

    private void Forget(Job job) => status.Failures.TryRemove(job, out _);

    private async Task<JobFailure?> AttemptAsync(
        Job job, QueueRecord<TKey, TValue> record, CallPermit permit, CancellationToken token)
    {
        TimeSpan? left = replier?.TimeLeft(record);
        if (left < TimeSpan.Zero)
        {
            _recent.Add(job.Id, new TimeoutException("the request's timeout had passed before its turn"));
            log.RequestOverdue(Group, record.Partition, record.Offset);
            record.Accept();
            return null;
        }

        // A probe has waited for the circuit, so its request may have too little time left for any call to succeed.
        TimeSpan? limit =
            !permit.IsProbe && left < (options.CallTimeout ?? TimeSpan.FromDays(1)) ? left + ReplyGrace : null;
        long started = clock.GetTimestamp();
        Exception? error = record.Error ?? await CallAsync(record, limit, token).ConfigureAwait(false);
        HandlerTelemetry.Duration.Record(
            clock.GetElapsedTime(started).TotalSeconds, HandlerTelemetry.Tags(Group, record.Partition.Topic, error));
        if (error is not null)
            return await FailAsync(job, record, error, hadRequestLimit: limit is not null, token).ConfigureAwait(false);

        if (job.Held is { Type: AckType.Release } released)
        {
            _recent.Add(job.Id, new InvalidOperationException(released.Error ?? "the handler released its job"));
        }
        else if (job.Held is not { Type: AckType.Reject })
        {
            _recent.Add(job.Id, null);

            // Many handlers ignore tombstones, so those do not show that an outage has ended.
            if (!record.Record.IsTombstone)
                breaker?.Succeeded(permit, job.Id);
        }

        job.Settle(AckType.Accept);
        return null;
    }

    private async Task<JobFailure?> FailAsync(
        Job job, QueueRecord<TKey, TValue> record, Exception error, bool hadRequestLimit, CancellationToken token)
    {
        if (Activity.Current is { Source.Name: ClientTelemetry.Name } span)
            span.SetTag("error.type", error.GetType().FullName).SetStatus(ActivityStatusCode.Error, error.Message);
        if (abort.IsCancellationRequested)
            return null; // closing the consumer releases the record without a backoff

        bool isBlameless = SerdeUnavailableException.IsCauseOf(error) || token.IsCancellationRequested;
        bool isRequest = replier?.HasReplyAddress(record) == true;
        bool isTemporary = isBlameless || error is ReplyNotSentException || (record.Error is null
            && (options.ShouldRetry is null ? !isRequest : ErrorKinds.IsTemporary(options.ShouldRetry, ref error)));
        if (!isBlameless)
            _recent.Add(job.Id, error);

        // The requester chose that timeout, so it is no evidence of an outage.
        bool isOverdue = hadRequestLimit && error is TimeoutException && replier!.TimeLeft(record) < TimeSpan.Zero;
        bool isEvidence = !isBlameless && !isOverdue;
        if (!isTemporary && isRequest)
        {
            log.RequestFailed(error, Group, record.Partition, record.Offset);
            try
            {
                await replier!.ReportAsync(record, error, token).ConfigureAwait(false);
                record.Accept();
                return null;
            }
            catch (Exception unsent)
            {
                (isTemporary, isEvidence) = (unsent is ReplyNotSentException || token.IsCancellationRequested, false);
                error = new AggregateException("the request failed, and its error can't be sent either", error, unsent);
            }
        }

        if (isTemporary)
            log.DeliveryFailed(error, Group, record.DeliveryCount, record.Partition, record.Offset);
        else
            log.Rejected(error, Group, record.Partition, record.Offset);
        return new(error, isTemporary, isEvidence);
    }

    private async Task<Exception?> CallAsync(QueueRecord<TKey, TValue> record, TimeSpan? limit, CancellationToken token)
    {
        // Outside the try block: a disposed container is not the record's fault.
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        Task? reply = null;
        Interlocked.Increment(ref _runningCalls);
        try
        {
            Volatile.Write(ref _lastCall, clock.GetTimestamp());
            await _calls.RunAsync(scope, HandleAsync, token, limit).ConfigureAwait(false);
            if (reply is not null)
                await replier!.ReplyAsync(record, reply, token).ConfigureAwait(false);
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
            (record.Lock as Queues.Consuming.RecordLock)?.Call = PostedRecords.Current;
            return pipeline.RunAsync(services, [record.Record], handler => Call(handler, cancel), cancel);
        }

        Task Call(THandler handler, CancellationToken cancel) => replier is null
            ? ((IQueueHandler<TKey, TValue>)handler).HandleAsync(record, cancel)
            : reply = replier.CallAsync(handler, record, cancel);
    }

    private sealed class HandledJob(JobProcessor<TKey, TValue, THandler> processor, QueueRecord<TKey, TValue> record)
        : Job(new(record.Partition, record.Offset), record.DeliveryCount, record.Lock)
    {
        public override Task<JobFailure?> AttemptAsync(CallPermit permit) => processor.WatchAsync(this, record, permit);

        public override void Kept(string reason, Exception error) => processor.ReportKept(this, reason, error);

        public override void Ended() => processor.Forget(this);
    }
}
