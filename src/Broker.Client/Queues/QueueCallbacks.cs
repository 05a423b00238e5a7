using Broker.Client.Handling;
using Broker.Client.Queues.Consuming;
using Broker.Client.Telemetry;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Client;

/// <summary>
/// Passes jobs to a callback, one call at a time, until the token is cancelled or the consumer is disposed. Failures
/// are treated as in a hosted handler, with the queue's delivery limit and backoff.
/// </summary>
public static class QueueCallbacks
{
    /// <summary>
    /// Calls <paramref name="handle"/> for each job. Returning accepts the job, and an exception releases it, unless
    /// the callback has acknowledged it. The callback's token is also cancelled if the job's lock is lost.
    /// </summary>
    /// <exception cref="RequestException">The broker rejected a join or fetch.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public static Task ConsumeAsync<TKey, TValue>(
        this IQueueConsumer<TKey, TValue> consumer,
        Func<QueueRecord<TKey, TValue>, CancellationToken, Task> handle,
        CancellationToken token = default) => consumer.ConsumeAsync(handle, _ => true, token);

    /// <summary>Like the other overload, but rejects a job if <paramref name="shouldRetry"/> returns false.</summary>
    public static async Task ConsumeAsync<TKey, TValue>(
        this IQueueConsumer<TKey, TValue> consumer,
        Func<QueueRecord<TKey, TValue>, CancellationToken, Task> handle,
        Func<Exception, bool> shouldRetry,
        CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(handle);
        ArgumentNullException.ThrowIfNull(shouldRetry);
        JobGate? gate = null;
        ILogger log = NullLogger.Instance;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(token);
        try
        {
            await foreach (QueueRecord<TKey, TValue> record in consumer.ReadAsync(token).ConfigureAwait(false))
            {
                gate ??= CreateGate(record.Lock);
                CallbackJob<TKey, TValue> job = new(record, handle, shouldRetry, gate.Breaker!, log, token);
                await gate.RunAsync(job, stop.Token).ConfigureAwait(false);
            }
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await (gate?.WhenDetachedEndAsync() ?? Task.CompletedTask)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // A job's lock leads to the client's options also if the application has wrapped the consumer.
        JobGate CreateGate(IRecordLock first)
        {
            QueueState? state = (first as RecordLock)?.Partition.State;
            TimeProvider clock = state?.Options.Clock ?? TimeProvider.System;
            log = state?.Options.CreateLogger() ?? log;
            return new(
                new(BreakerSettings.Default, state?.GroupId ?? "", state?.Options.HandlerClock ?? clock, log), 1,
                BreakerSettings.MaxBackoff, () => state is null or { HasDeadLetterTopic: true }, clock);
        }
    }

    private sealed class CallbackJob<TKey, TValue>(
        QueueRecord<TKey, TValue> record,
        Func<QueueRecord<TKey, TValue>, CancellationToken, Task> handle,
        Func<Exception, bool> shouldRetry,
        CircuitBreaker breaker,
        ILogger log,
        CancellationToken token) : Job(new(record.Partition, record.Offset), record.DeliveryCount, record.Lock)
    {
        public override async Task<JobFailure?> AttemptAsync(CallPermit permit)
        {
            if (record.Error is { } unreadable)
                return Failed(unreadable, isTemporary: false);
            using var cancel = CancellationTokenSource.CreateLinkedTokenSource(token, Lock.Lost);
            try
            {
                await handle(record, cancel.Token).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                if (!cancel.IsCancellationRequested)
                {
                    bool isTemporary = ErrorKinds.IsTemporary(shouldRetry, ref e);
                    return Failed(e, isTemporary);
                }
            }

            // The callback may have caught the cancellation, and returned with its work unfinished.
            if (cancel.IsCancellationRequested && Held is not { IsRefundable: true })
                Settle(AckType.Release);
            cancel.Token.ThrowIfCancellationRequested();
            if (Held is not { Type: AckType.Release or AckType.Reject } && !record.Record.IsTombstone)
                breaker.Succeeded(permit, Id);
            Settle(AckType.Accept);
            return null;
        }

        public override void Kept(string reason, Exception error) => log.JobKept(error, ToString(), reason);

        private JobFailure Failed(Exception error, bool isTemporary)
        {
            log.JobFailed(error, ToString(), record.DeliveryCount);
            return new(error, isTemporary, IsEvidence: !SerdeUnavailableException.IsCauseOf(error));
        }
    }
}
