using System.Diagnostics;
using System.Text;
using Broker.Protocol.Records;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting.Processing;

/// <summary>Takes a record through its attempts and, if they fail, to the dead-letter topic. Thread-safe.</summary>
internal sealed class RecordProcessor(
    HandlerOptions options,
    IHandlerBinding binding,
    IServiceScopeFactory scopes,
    IBrokerProducer<byte[], byte[]> deadLetters,
    HandlerStatus status,
    TimeProvider clock,
    ILogger log,
    TimeProvider? retryClock = null)
{
    private const string HeaderPrefix = "dead-letter.";
    private const int MaxHeaderLength = 1000;

    private readonly TimedCalls _calls = new(options.CallTimeout, clock);
    private readonly RecentCalls _recent = new(clock);

    public CircuitBreaker? Breaker { get; } =
        options.CircuitBreaker is { } breaker
            ? new(breaker, options.Consumer.GroupId!, retryClock ?? clock, log)
            : null;

    public RateGate Rate { get; } = new(options.RateLimit, clock);

    public int MaxBatchRecords => binding.TakesBatches ? options.Consumer.MaxBatchRecords : 1;

    private string Group => options.Consumer.GroupId!;

    public string? DescribeOutage() => Breaker?.Describe() ?? _recent.Describe();

    /// <summary>
    /// Returns how many records may be committed: all, or only the first if they failed together. Throws when their
    /// partition or the host goes away.
    /// </summary>
    public async Task<int> ProcessAsync(PendingRecord[] batch, CallPermit permit, Dispatcher dispatcher)
    {
        PendingRecord record = batch[0];
        ITimer watchdog =
            clock.CreateTimer(_ => ReportStuck(record), null, options.StuckAfter, Timeout.InfiniteTimeSpan);
        try
        {
            int attempt = 0, outages = 0;
            while (await AttemptAsync(batch, permit, attempt + 1).ConfigureAwait(false) is { } failure)
            {
                CancellationToken token = record.Window.Closed;
                token.ThrowIfCancellationRequested();
                if (failure.IsExcused)
                {
                    batch = [record];
                    dispatcher.Suspend(record);
                    await ResumeAsync(record.Window.Draining).ConfigureAwait(false);
                    continue;
                }

                if (batch.Length > 1)
                {
                    log.BatchFailed(failure.Error, Group, batch.Length, record.ToString());
                    batch = [record];
                    await Rate.WaitAsync(token).ConfigureAwait(false);
                    continue;
                }

                dispatcher.Suspend(record);
                bool isOutage = SerdeUnavailableException.IsCauseOf(failure.Error);
                int failures = isOutage ? ++outages : ++attempt;
                if (isOutage)
                {
                    // The record is not at fault, so this attempt does not count.
                    ReportBlocked(record, failure.Error, "a serde is unavailable");
                    token = record.Window.Draining;
                }
                else if (failure.IsRetriable && attempt < options.MaxAttempts)
                {
                    log.Retrying(failure.Error, Group, attempt, record.ToString());
                }
                else if (options.DeadLetterTopic is { } topic)
                {
                    await DeadLetterAsync(topic, record, failure.Error, attempt).ConfigureAwait(false);
                    break;
                }
                else
                {
                    string subject = record.Raw.IsTombstone ? "this tombstone (a null value)" : "it";
                    ReportBlocked(record, failure.Error, $"{subject} failed and no DeadLetterTopic is set");
                    token = record.Window.Draining;
                }

                TimeSpan pause = isOutage || failure.IsRetriable ? Backoff(failures) : Timeout.InfiniteTimeSpan;
                await (record.Backoff = Task.Delay(pause, retryClock ?? clock, token)).ConfigureAwait(false);
                await ResumeAsync(token).ConfigureAwait(false);
            }

            return batch.Length;
        }
        finally
        {
            Breaker?.Return(permit);
            await watchdog.DisposeAsync().ConfigureAwait(false);
            status.Stuck.TryRemove(record, out _);
            status.Failures.TryRemove(record, out _);
        }

        // A drain does not wait for an open circuit.
        async Task ResumeAsync(CancellationToken token)
        {
            if (Breaker is not null)
                permit = await Breaker.EnterAsync(record.Id, record.Window.Draining).ConfigureAwait(false);
            await dispatcher.ResumeAsync(record, token).ConfigureAwait(false);
            await Rate.WaitAsync(token).ConfigureAwait(false);
        }
    }

    private static KeyValuePair<string, byte[]?> Header(string name, string value) =>
        new(HeaderPrefix + name, Encoding.UTF8.GetBytes(value[..Math.Min(value.Length, MaxHeaderLength)]));

    // The dead-letter topic would refuse a delay beyond its own retention, which would block the partition.
    private static KeyValuePair<string, byte[]?> Unscheduled(KeyValuePair<string, byte[]?> header) =>
        header.Key is QueueHeaders.DeliverAt or QueueHeaders.Delay or QueueHeaders.ExpiresAt or QueueHeaders.TimeToLive
            ? new(QueueHeaders.DeadLetterOriginalPrefix + header.Key, header.Value)
            : header;

    private async Task<Failure?> AttemptAsync(PendingRecord[] batch, CallPermit permit, int attempt)
    {
        PendingRecord record = batch[0];

        // Outside the try block: a disposed container is not the record's fault.
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        using Activity? span = ClientTelemetry.StartProcess(record.Raw, Group);
        long started = clock.GetTimestamp();
        Func<IServiceProvider, CancellationToken, Task>? handle = null;
        Failure? failure = null;
        try
        {
            handle = await binding.BindAsync(batch, record.Window.Closed).ConfigureAwait(false);
            await _calls.RunAsync(scope, handle, record.Window.Closed).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            span?.SetTag("error.type", e.GetType().FullName).SetStatus(ActivityStatusCode.Error, e.Message);
            failure = handle is null ? new(e, IsRetriable: false) : Classify(e);
            if (handle is null)
                await scope.DisposeAsync().ConfigureAwait(false);
        }

        HandlerTelemetry.Duration.Record(
            clock.GetElapsedTime(started).TotalSeconds, HandlerTelemetry.Tags(Group, record, failure?.Error));
        if (handle != RoutedBinding.Skip && !record.Window.Closed.IsCancellationRequested)
            failure = Report(batch, permit, attempt, failure);
        Breaker?.Return(permit);
        return failure;
    }

    private Failure? Report(PendingRecord[] batch, CallPermit permit, int attempt, Failure? failure)
    {
        PendingRecord record = batch[0];
        if (SerdeUnavailableException.IsCauseOf(failure?.Error))
            return failure;
        _recent.Add(record.Id, failure?.Error);

        // Many handlers ignore tombstones, so those do not show that an outage has ended.
        if (failure is null && Array.Exists(batch, each => !each.Raw.IsTombstone))
            Breaker?.Succeeded(permit, record.Id);
        bool isAtLimit = batch.Length == 1 && attempt >= options.MaxAttempts && options.DeadLetterTopic is not null;
        return failure is { IsRetriable: true } && Breaker?.Failed(permit, record.Id, failure.Error, isAtLimit) == true
            ? failure with { IsExcused = true }
            : failure;
    }

    private Failure Classify(Exception error)
    {
        try
        {
            return new(error, options.ShouldRetry?.Invoke(error) ?? true);
        }
        catch (Exception e)
        {
            return new(new AggregateException("ShouldRetry threw an exception", error, e), IsRetriable: true);
        }
    }

    private async Task DeadLetterAsync(string topic, PendingRecord record, Exception error, int attempts)
    {
        ConsumedRecord<byte[], byte[]> raw = record.Raw;
        ProducerRecord<byte[], byte[]> letter = new(topic, raw.Key, raw.Value)
        {
            Headers =
            [
                .. raw.Headers.Where(header => !header.Key.StartsWith(HeaderPrefix, StringComparison.Ordinal))
                    .Select(Unscheduled),
                Header("topic", raw.Partition.Topic),
                Header("partition", $"{raw.Partition.Partition}"),
                Header("offset", $"{raw.Offset.Value}"),
                Header("timestamp", $"{raw.Timestamp:O}"),
                Header("group", Group),
                Header("attempts", $"{attempts}"),
                Header("error", $"{error.GetType()}: {error.Message}"),
            ],
        };
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await deadLetters.SendAsync(letter, record.Window.Closed).ConfigureAwait(false);
                break;
            }
            catch (Exception e) when (!record.Window.Closed.IsCancellationRequested)
            {
                ReportBlocked(record, e, $"it failed ({error.Message}) and can't be written to '{topic}'");
                await Task.Delay(Backoff(attempt), clock, record.Window.Draining).ConfigureAwait(false);
            }
        }

        log.DeadLettered(error, Group, record.ToString(), topic);
        HandlerTelemetry.DeadLetters.Add(1, HandlerTelemetry.Tags(Group, record, error));
    }

    private void ReportStuck(PendingRecord record)
    {
        status.Stuck[record] = $"{record} has been in progress for over {options.StuckAfter}";
        log.Stuck(Group, record.ToString(), options.StuckAfter);
    }

    private void ReportBlocked(PendingRecord record, Exception error, string reason)
    {
        status.Failures[record] = $"{record} blocks its partition: {reason}: {error.Message}";
        log.Blocked(error, Group, record.ToString(), reason);
    }

    private TimeSpan Backoff(int attempt)
    {
        double first = options.RetryBackoff.TotalSeconds;
        double jittered = first * Math.Pow(2, attempt - 1) * (1 + (Random.Shared.NextDouble() / 5));
        return TimeSpan.FromSeconds(Math.Max(first, Math.Min(jittered, options.RetryBackoffMax.TotalSeconds)));
    }

    /// <param name="IsExcused">The circuit breaker attributes it to an outage, so it is not an attempt.</param>
    private sealed record Failure(Exception Error, bool IsRetriable, bool IsExcused = false);
}
