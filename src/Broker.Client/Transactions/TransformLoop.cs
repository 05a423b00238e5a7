using System.Diagnostics;
using Broker.Client.Consuming;
using Broker.Client.Telemetry;
using Broker.Protocol;

namespace Broker.Client.Transactions;

/// <summary>
/// Runs one transaction per batch. A batch that takes too long is committed early, and its rest is read again. The
/// batch size follows the processing speed, so that this is rare.
/// </summary>
internal sealed class TransformLoop<TKey, TValue>(
    IBrokerConsumer<TKey, TValue> consumer,
    ITransactionalProducer producer,
    Func<ConsumedRecord<TKey, TValue>, CancellationToken, ValueTask> transform)
{
    private const int MaxOverruns = 3;
    private static readonly TimeSpan CommitInterval = TimeSpan.FromSeconds(1);

    // Null for an application's fake.
    private readonly ConsumerControl? _control = consumer as ConsumerControl;
    private readonly FailureCounts _aborts = new();
    private readonly FailureCounts _overruns = new();
    private int _batchLimit = int.MaxValue;

    // The record of the open transaction that alone took longer than a transaction may.
    private RecordPosition? _overrun;

    private TimeProvider Clock => _control?.ClientOptions.Clock ?? TimeProvider.System;

    public async Task RunAsync(CancellationToken token)
    {
        string? group = _control is null ? null : TransactionSession.OffsetsOf(consumer).GroupId;
        await producer.InitTransactionsAsync(token).ConfigureAwait(false);
        try
        {
            await foreach (ConsumedBatch<TKey, TValue> batch in consumer.ReadBatchesAsync(token).ConfigureAwait(false))
            {
                await TransactAsync(batch, group, token).ConfigureAwait(false);
                _control?.LimitBatches(_batchLimit);
            }
        }
        finally
        {
            _control?.LimitBatches(int.MaxValue);
        }
    }

    private async Task TransactAsync(ConsumedBatch<TKey, TValue> batch, string? group, CancellationToken token)
    {
        IBrokerTransaction? transaction = null;
        _overrun = null;
        try
        {
            transaction = await producer.BeginTransactionAsync(consumer, token).ConfigureAwait(false);
            TimeSpan timeout = Min(
                TransactionSession.TimeoutOf(transaction), _control?.Settings.MaxProcessingTime ?? TimeSpan.MaxValue);
            await TransformAsync(batch, group, timeout, token).ConfigureAwait(false);

            // The last call may have caught the cancellation, and returned with its work unfinished.
            token.ThrowIfCancellationRequested();
            await transaction.CommitAsync(token).ConfigureAwait(false);
        }
        catch (RequestException e)
            when (e.Code == ErrorCode.RequestTimedOut || (transaction is not null && Abortable.Is(e.Code)))
        {
            if (e.Code != ErrorCode.RequestTimedOut && _overrun is { } slow && _overruns.Add(slow) >= MaxOverruns)
            {
                string what = $"{slow.Partition} offset {slow.Offset} took too long in {MaxOverruns} transactions";
                throw new RequestException(e.Code, what, "raise TransactionTimeout and MaxProcessingTime", e)
                {
                    Partition = slow.Partition,
                };
            }

            // The consumer is rewound. A producer that is really fenced fails to begin the next transaction.
            RecordPosition first = new(batch[0].Partition, batch[0].Offset);
            _control?.ClientOptions.CreateLogger()
                .ProcessingRetrying(e, first.Partition, _aborts.Add(first), first.Offset);
            _batchLimit = 1;
        }
        finally
        {
            if (transaction is not null)
                await transaction.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task TransformAsync(
        ConsumedBatch<TKey, TValue> batch, string? group, TimeSpan timeout, CancellationToken token)
    {
        TimeSpan interval = Min(CommitInterval, timeout / 4);
        long started = Clock.GetTimestamp(), now = started;
        for (int index = 0; index < batch.Count; index++)
        {
            token.ThrowIfCancellationRequested();
            if (_control is not null && Clock.GetElapsedTime(started, now) >= interval)
            {
                _control.Redeliver(batch.FirstPositions(index));
                _batchLimit = Math.Max(1, index / 2);
                return;
            }

            ConsumedRecord<TKey, TValue> record = batch[index];
            using Activity? span = ClientTelemetry.StartProcess(record, group);
            long before = now;
            try
            {
                await transform(record, token).ConfigureAwait(false);
            }
            finally
            {
                now = Clock.GetTimestamp();
                if (Clock.GetElapsedTime(before, now) >= timeout)
                    _overrun = new(record.Partition, record.Offset);
            }
        }

        if (batch.Count == _batchLimit && Clock.GetElapsedTime(started, now) < interval / 3)
            _batchLimit *= 2;
    }

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;
}
