using Broker.Client.Consuming;
using Broker.Client.Producing;
using Broker.Client.Transactions;
using Broker.Protocol;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting.Processing;

/// <summary>
/// Commits an exactly-once handler's finished records: each transaction has the output and the offsets of all that
/// finished during the previous one. The output stays in memory until then, so an aborted transaction is repeated
/// without calling the handler again. The group's generation in the offsets fences an instance that was replaced.
/// </summary>
internal sealed class OutputCommitter(
    BrokerClient client,
    ProducerOptions configured,
    ConsumerControl consumer,
    Dispatcher dispatcher,
    RecordProcessor processor,
    HandlerStatus status,
    ILogger log)
{
    /// <summary>Aborts are normal in a rebalance or failover. This many in a row fail the health check.</summary>
    private const int MaxQuietFailures = 3;

    /// <summary>A crashed instance's open transaction holds up the readers of its output for this long.</summary>
    private static readonly TimeSpan TransactionTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    /// <summary>The records of the last transaction, while it is unknown whether that has committed.</summary>
    private FinishedRecords[] _unsettled = [];

    private Backoff _backoff = new(client.Options);
    private int _limit = int.MaxValue;
    private int _failures;

    private string Group => consumer.Settings.GroupId!;

    public async Task RunAsync(CancellationToken token)
    {
        ProducerOptions options = configured with
        {
            Acks = Acks.All,
            Idempotent = true,
            KeepOutboxId = true,
            KeyHash = default,
            Partitioner = null,
            CloseTimeout = RetryPause,
            TransactionalId = $"{Group}-{Guid.NewGuid():N}",
            TransactionTimeout = configured.TransactionTimeout == ProducerOptions.Default.TransactionTimeout
                ? TransactionTimeout
                : configured.TransactionTimeout,
        };
        using CancellationTokenRegistration ended = token.Register(EndFailures);
        while (true)
        {
            Producer producer = client.CreateProducer(options);
            await using (producer.ConfigureAwait(false))
            {
                try
                {
                    while (true)
                        await StepAsync(producer, token).ConfigureAwait(false);
                }
                catch (Exception e) when (!token.IsCancellationRequested)
                {
                    Report(e);
                }
            }

            await Task.Delay(RetryPause, client.Options.Clock, token).ConfigureAwait(false);
        }
    }

    /// <summary>Whether the broker refuses a record for what it is, so that no retry can succeed.</summary>
    private static bool IsOfContent(Exception error) => error is RequestException
    {
        Code: ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidRecord
            or ErrorCode.InvalidTimestamp,
    };

    private void Report(Exception error)
    {
        log.CommitFailed(error, Group);
        if (error is RequestException { Code: ErrorCode.TransactionalIdAuthorizationFailed })
        {
            status.Refuse(this, new InvalidOperationException(
                $"handler '{Group}' needs Write on the transactional ids that start with '{Group}-'", error));
        }
        else if (++_failures >= MaxQuietFailures || !(error is RequestException e && Abortable.Is(e.Code)))
        {
            status.Failures[this] = $"its output can't be committed: {error.Message}";
        }
    }

    private async Task StepAsync(Producer producer, CancellationToken token)
    {
        await producer.InitTransactionsAsync(token).ConfigureAwait(false);
        status.Confirm();
        await SettleAsync(token).ConfigureAwait(false);
        FinishedRecords[] finished = dispatcher.Finished(_limit);
        int count = finished.Sum(each => each.Records.Length);
        if (count == 0)
        {
            EndFailures();
            await dispatcher.WaitForFinishedAsync(token).ConfigureAwait(false);
            return;
        }

        try
        {
            await CommitAsync(producer, finished, token).ConfigureAwait(false);
            _limit = count < _limit ? _limit : (int)Math.Min(2L * _limit, int.MaxValue);
            EndFailures();
        }
        catch (RequestException e)
        {
            // Smaller transactions find the record that is refused, and end within their timeout.
            _limit = Math.Max(1, count / 2);
            if (IsOfContent(e) && (count > 1 || await TryRejectAsync(finished[0].Records[0], e).ConfigureAwait(false)))
                return;
            Report(e);
            await Task.Delay(_backoff.Next(), client.Options.Clock, token).ConfigureAwait(false);
        }
    }

    private async Task CommitAsync(Producer producer, FinishedRecords[] finished, CancellationToken token)
    {
        IBrokerTransaction transaction =
            await producer.Transactions.BeginAsync(consumer, token, () => OffsetsOf(finished)).ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
        {
            foreach (OutgoingRecord output in finished.SelectMany(each => each.Records).SelectMany(each => each.Output))
                await producer.Admission.AdmitAsync(output, token).ConfigureAwait(false);
            _unsettled = finished;
            await transaction.CommitAsync(token).ConfigureAwait(false);
            _unsettled = [];
        }

        dispatcher.Committed(finished);
    }

    /// <summary>A partition that was given up may be assigned again, but its old records must never commit.</summary>
    private static IEnumerable<RecordPosition> OffsetsOf(FinishedRecords[] finished) =>
        finished.Any(each => each.Window.Closed.IsCancellationRequested)
            ? throw new RequestException(
                ErrorCode.RebalanceInProgress, "the offsets were not committed", "a partition was revoked")
            : finished.Where(each => each.Next is not null)
                .Select(each => new RecordPosition(each.Window.Partition, each.Next!.Value));

    /// <summary>Only the group's offsets show whether a transaction committed although its commit failed.</summary>
    private async Task SettleAsync(CancellationToken token)
    {
        if (_unsettled.FirstOrDefault(each => each.Next is not null && !each.Window.Closed.IsCancellationRequested)
                is { } open
            && await consumer.CommittedAsync(open.Window.Partition, token).ConfigureAwait(false) == open.Next)
        {
            dispatcher.Committed(_unsettled);
        }

        _unsettled = [];
    }

    private async Task<bool> TryRejectAsync(PendingRecord record, Exception error)
    {
        bool isReplaced = !record.IsDeadLetter
            && await processor.TryDeadLetterAsync(record, error, 1, isTemporary: false).ConfigureAwait(false);

        // The health check reports the committer's failure instead, and that ends with the next commit.
        status.Failures.TryRemove(record, out _);
        return isReplaced;
    }

    private void EndFailures()
    {
        (_failures, _backoff) = (0, new(client.Options));
        status.Failures.TryRemove(this, out _);
    }
}
