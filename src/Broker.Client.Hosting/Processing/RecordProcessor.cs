using System.Diagnostics;
using Broker.Client.Handling;
using Broker.Client.Producing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting.Processing;

/// <summary>Takes a record through its attempts and, if they fail, to the dead-letter topic. Thread-safe.</summary>
internal sealed class RecordProcessor(
    HandlerOptions options,
    IHandlerBinding binding,
    IServiceScopeFactory scopes,
    DeadLetterWriter deadLetters,
    HandlerStatus status,
    TimeProvider clock,
    ILogger log,
    TimeProvider? retryClock = null)
{
    private readonly TimedCalls _calls = new(options.CallTimeout, clock);
    private readonly RecentCalls _recent = new(clock);

    public CircuitBreaker? Breaker { get; } =
        options.CircuitBreaker is { } breaker
            ? new(breaker.ToSettings(), options.Consumer.GroupId!, retryClock ?? clock, log)
            : null;

    /// <summary>Set for an exactly-once handler. Creates the buffer for the sends of one call.</summary>
    public Func<CallOutput>? NewOutput { get; init; }

    public RateGate Rate { get; } = new(options.RateLimit, clock);

    public int MaxBatchRecords => binding.TakesBatches ? options.Consumer.MaxBatchRecords : 1;

    private string Group => options.Consumer.GroupId!;

    public string? DescribeOutage() => Breaker?.Describe() ?? _recent.Describe();

    /// <summary>
    /// Returns how many records may be committed: all, or if they failed together, the first and perhaps the one that
    /// follows it. Throws when their partition or the host goes away.
    /// </summary>
    public async Task<int> ProcessAsync(PendingRecord[] batch, CallPermit permit, Dispatcher dispatcher)
    {
        PendingRecord record = batch[0];
        (CancellationToken closed, CancellationToken draining) = (record.Window.Closed, record.Window.Draining);
        ITimer watchdog =
            clock.CreateTimer(_ => ReportStuck(record), null, options.StuckAfter, Timeout.InfiniteTimeSpan);
        try
        {
            int attempts = 0, outages = 0;
            while (await AttemptAsync(batch, permit, attempts + 1).ConfigureAwait(false) is { } failure)
            {
                closed.ThrowIfCancellationRequested();
                if (batch.Length > 1 && !failure.IsExcused)
                {
                    log.BatchFailed(failure.Error, Group, batch.Length, record.ToString());
                    batch = [record];
                    await Rate.WaitAsync(closed).ConfigureAwait(false);
                    continue;
                }

                batch = [record];
                dispatcher.Suspend(record);
                CancellationToken token = draining;
                if (SerdeUnavailableException.IsCauseOf(failure.Error))
                {
                    // The record is not at fault, so this attempt does not count.
                    ReportBlocked(record, failure.Error, "a serde is unavailable");
                    await BackOffAsync(++outages, token).ConfigureAwait(false);
                }
                else if (!failure.IsExcused && ++attempts < options.Attempts && failure.IsRetriable)
                {
                    log.Retrying(failure.Error, Group, attempts, record.ToString());
                    token = closed;
                    await BackOffAsync(attempts, token, attempts == options.Attempts - 1).ConfigureAwait(false);
                }
                else if (!failure.IsExcused)
                {
                    Trial trial = failure.IsRetriable ? await TryNextAsync().ConfigureAwait(false) : Trial.Undecided;
                    if (trial == Trial.Outage)
                        attempts--;
                    else if (await EndAsync(record, failure, attempts, trial).ConfigureAwait(false))
                        return trial == Trial.Succeeded ? 2 : 1;
                    else
                        await BackOffAsync(attempts, token).ConfigureAwait(false);
                }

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

        // A drain waits neither for an open circuit, nor for another record.
        Task BackOffAsync(int failures, CancellationToken token, bool isLast = false) => record.Backoff = Task.WhenAll(
            Task.Delay(options.BackoffAfter(failures), retryClock ?? clock, token),
            isLast && Breaker is not null
                ? Breaker.WaitBeforeLastAttemptAsync(record.Id, options.MaxBackoff, draining, WhenTriableAsync())
                : Task.CompletedTask);

        async Task WhenTriableAsync()
        {
            if (!IsEvidence(await dispatcher.WhenFollowed(record).ConfigureAwait(false)))
                await new TaskCompletionSource().Task.ConfigureAwait(false);
        }

        async Task ResumeAsync(CancellationToken token)
        {
            if (Breaker is not null)
                permit = await Breaker.EnterAsync(record.Id, draining).ConfigureAwait(false);
            await dispatcher.ResumeAsync(record, token).ConfigureAwait(false);
            await Rate.WaitAsync(token).ConfigureAwait(false);
        }

        // The record that waits for this one would overtake it now anyway. Trying it first shows an outage in time.
        async Task<Trial> TryNextAsync()
        {
            if (Breaker?.IsUndecided(record.Id) != true || record.NextOfKey is not { } next || !IsEvidence(next)
                || !await deadLetters.IsReadyAsync(closed).ConfigureAwait(false))
            {
                return Trial.Undecided;
            }

            await ResumeAsync(draining).ConfigureAwait(false);
            CallFailure? failure = await AttemptAsync([next], permit, options.Attempts).ConfigureAwait(false);
            closed.ThrowIfCancellationRequested();
            dispatcher.Suspend(record);
            next.Rejection = failure is { IsRetriable: false } && !SerdeUnavailableException.IsCauseOf(failure.Error)
                ? failure
                : null;
            return failure is null ? Trial.Succeeded : failure.IsExcused ? Trial.Outage : Trial.Undecided;
        }
    }

    /// <summary>Returns false if the record must stay, and then reports it as blocked.</summary>
    public async Task<bool> TryDeadLetterAsync(PendingRecord record, Exception error, int attempts, bool isTemporary)
    {
        CancellationToken token = record.Window.Closed;
        try
        {
            record.Output = await deadLetters.WriteAsync(record.Raw, error, attempts, isTemporary, token)
                .ConfigureAwait(false) ?? [];
        }
        catch (Exception e) when (!token.IsCancellationRequested)
        {
            string subject = record.Raw.IsTombstone ? "this tombstone (a null value)" : "it";
            ReportBlocked(
                record, e, $"{subject} failed ({error.Message}) and can't be written to '{deadLetters.Topic}'");
            return false;
        }

        record.IsDeadLetter = true;
        log.DeadLettered(error, Group, record.ToString(), deadLetters.Topic);
        HandlerTelemetry.DeadLetters.Add(1, HandlerTelemetry.Tags(Group, record, error));
        return true;
    }

    /// <summary>Returns false if the record is not a dead letter yet, and another call may still succeed.</summary>
    private async Task<bool> EndAsync(PendingRecord record, CallFailure failure, int attempts, Trial trial)
    {
        for (int writes = 1;
            !await TryDeadLetterAsync(record, failure.Error, attempts, failure.IsRetriable).ConfigureAwait(false);
            writes++)
        {
            if (failure.IsRetriable && trial != Trial.Succeeded)
                return false;
            await (record.Backoff = Task.Delay(options.BackoffAfter(writes), clock, record.Window.Draining))
                .ConfigureAwait(false);
        }

        return true;
    }

    private async Task<CallFailure?> AttemptAsync(PendingRecord[] batch, CallPermit permit, int attempt)
    {
        PendingRecord record = batch[0];
        if (record.Rejection is { } known)
        {
            Breaker?.Return(permit);
            return known;
        }

        // Outside the try block: a disposed container is not the record's fault.
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        using Activity? span = ClientTelemetry.StartProcess(record.Raw, Group);
        long started = clock.GetTimestamp();
        Func<IServiceProvider, CancellationToken, Task>? handle = null;
        CallFailure? failure = null;
        try
        {
            handle = await binding.BindAsync(batch, record.Window.Closed).ConfigureAwait(false);
            CallOutput? output = NewOutput?.Invoke();
            await _calls.RunAsync(scope, handle, record.Window.Closed, output: output).ConfigureAwait(false);
            record.Output = output?.ToArray() ?? [];
        }
        catch (Exception e)
        {
            span?.SetTag("error.type", e.GetType().FullName).SetStatus(ActivityStatusCode.Error, e.Message);
            bool isRetriable = handle is not null && ErrorKinds.IsTemporary(options.ShouldRetry, ref e);
            failure = new(e, isRetriable);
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

    private CallFailure? Report(PendingRecord[] batch, CallPermit permit, int attempt, CallFailure? failure)
    {
        PendingRecord record = batch[0];
        if (SerdeUnavailableException.IsCauseOf(failure?.Error))
            return failure;
        _recent.Add(record.Id, failure?.Error);

        if (failure is null && Array.Exists(batch, each => !each.Raw.IsTombstone))
            Breaker?.Succeeded(permit, record.Id);
        bool isNearLimit = batch.Length == 1 && attempt >= options.Attempts - 1;
        return failure is { IsRetriable: true }
            && Breaker?.Failed(permit, record.Id, failure.Error, isNearLimit) == true
            ? failure with { IsExcused = true }
            : failure;
    }

    /// <summary>Many handlers ignore tombstones, so their success does not show that an outage has ended.</summary>
    private bool IsEvidence(PendingRecord record) => !record.Raw.IsTombstone && !binding.Skips(record);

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

    /// <summary>The result of the call for the record that follows a failed one.</summary>
    private enum Trial
    {
        Undecided,
        Succeeded,
        Outage,
    }
}

/// <param name="IsExcused">The circuit breaker attributes it to an outage, so it is not an attempt.</param>
internal sealed record CallFailure(Exception Error, bool IsRetriable, bool IsExcused = false);
