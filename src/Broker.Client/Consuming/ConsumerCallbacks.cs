using Broker.Client.Consuming;
using Broker.Client.Telemetry;

namespace Broker.Client;

/// <summary>
/// Passes records to a callback, one call at a time, until the token is cancelled or the consumer is disposed. A record
/// is processed when its callback returns. After an exception, the consumer returns to the record and retries it. The
/// last attempt's exception is thrown with the consumer still before the record, so calling again skips nothing.
/// </summary>
public static class ConsumerCallbacks
{
    /// <summary>Calls <paramref name="handle"/> for each record, and retries it if it throws.</summary>
    /// <exception cref="RecordDeserializationException">Thrown until the record is skipped.</exception>
    /// <exception cref="RequestException">A partition can't be read, or the group can't be joined.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public static Task ConsumeAsync<TKey, TValue>(
        this IBrokerConsumer<TKey, TValue> consumer,
        Func<ConsumedRecord<TKey, TValue>, CancellationToken, Task> handle,
        CancellationToken token = default) => consumer.ConsumeAsync(handle, new RetryOptions(), token);

    /// <summary>Calls <paramref name="handle"/> for each record, with the given retries.</summary>
    public static Task ConsumeAsync<TKey, TValue>(
        this IBrokerConsumer<TKey, TValue> consumer,
        Func<ConsumedRecord<TKey, TValue>, CancellationToken, Task> handle,
        RetryOptions retry,
        CancellationToken token = default) =>
        RunAsync(consumer, consumer.ReadAsync, handle, record => [new(record.Partition, record.Offset)], retry, token);

    /// <summary>
    /// Calls <paramref name="handle"/> for each batch. If it throws, all of the batch's records are read again,
    /// possibly in different batches.
    /// </summary>
    public static Task ConsumeBatchesAsync<TKey, TValue>(
        this IBrokerConsumer<TKey, TValue> consumer,
        Func<ConsumedBatch<TKey, TValue>, CancellationToken, Task> handle,
        CancellationToken token = default) => consumer.ConsumeBatchesAsync(handle, new RetryOptions(), token);

    /// <summary>Calls <paramref name="handle"/> for each batch, with the given retries.</summary>
    public static Task ConsumeBatchesAsync<TKey, TValue>(
        this IBrokerConsumer<TKey, TValue> consumer,
        Func<ConsumedBatch<TKey, TValue>, CancellationToken, Task> handle,
        RetryOptions retry,
        CancellationToken token = default) =>
        RunAsync(consumer, consumer.ReadBatchesAsync, handle, batch => batch.FirstPositions(), retry, token);

    /// <summary>
    /// Waits for one batch, calls <paramref name="handle"/> once, and commits if it returns. If it throws or is
    /// cancelled, the next read starts with the same records. The consumer needs a group id.
    /// </summary>
    /// <returns>The number of records; 0 only if the consumer was disposed meanwhile.</returns>
    /// <exception cref="RequestException">A partition can't be read, or the commit failed.</exception>
    public static async Task<int> ConsumeNextBatchAsync<TKey, TValue>(
        this IBrokerConsumer<TKey, TValue> consumer,
        Func<ConsumedBatch<TKey, TValue>, CancellationToken, Task> handle,
        CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(handle);
        if (consumer is ConsumerControl { Settings.GroupId: null })
            throw new InvalidOperationException("committing a batch needs a GroupId; set it, or use ReadBatchesAsync");
        await foreach (ConsumedBatch<TKey, TValue> batch in consumer.ReadBatchesAsync(token).ConfigureAwait(false))
        {
            try
            {
                await handle(batch, token).ConfigureAwait(false);
                token.ThrowIfCancellationRequested();
            }
            catch
            {
                Redeliver(consumer, batch.FirstPositions());
                throw;
            }

            await consumer.CommitAsync(token).ConfigureAwait(false);
            return batch.Count;
        }

        return 0;
    }

    private static async Task RunAsync<T>(
        IConsumerControl consumer,
        Func<CancellationToken, IAsyncEnumerable<T>> read,
        Func<T, CancellationToken, Task> handle,
        Func<T, RecordPosition[]> firstsOf,
        RetryOptions retry,
        CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(handle);
        retry.Validate();
        ClientOptions? options = (consumer as ConsumerControl)?.ClientOptions;
        FailureCounts failures = new();

        // The pause is outside the loop body, so that it does not delay a rebalance.
        while (await ReadUntilFailureAsync().ConfigureAwait(false) is { } pause)
        {
            TimeProvider? clock = options?.HandlerClock ?? options?.Clock;
            await Task.Delay(pause, clock ?? TimeProvider.System, token).ConfigureAwait(false);
            if (consumer is ConsumerControl { IsClosed: true })
                return;
        }

        async Task<TimeSpan?> ReadUntilFailureAsync()
        {
            await foreach (T item in read(token).ConfigureAwait(false))
            {
                try
                {
                    await handle(item, token).ConfigureAwait(false);
                    token.ThrowIfCancellationRequested();
                }
                catch (Exception e)
                {
                    RecordPosition[] firsts = firstsOf(item);
                    Redeliver(consumer, firsts);
                    int attempt = firsts.Max(failures.Add);
                    if (token.IsCancellationRequested || retry.ShouldRetry?.Invoke(e) == false
                        || attempt >= retry.MaxAttempts)
                    {
                        throw;
                    }

                    options?.CreateLogger().ProcessingRetrying(e, firsts[0].Partition, attempt, firsts[0].Offset);
                    return retry.PauseAfter(attempt);
                }
            }

            return null;
        }
    }

    private static void Redeliver(IConsumerControl consumer, RecordPosition[] firsts)
    {
        if (consumer is ConsumerControl control)
            control.Redeliver(firsts);
        else
            Array.ForEach(firsts, first => consumer.Seek(first.Partition, StartPosition.At(first.Offset)));
    }
}
