using System.Runtime.ExceptionServices;
using Broker.Client.Consuming;
using Broker.Client.Membership;
using Broker.Client.Producing;
using Broker.Client.Telemetry;
using Broker.Protocol;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Transactions;

/// <summary>Begins and ends one producer's transactions, one step at a time, and recovers from failed ones.</summary>
internal sealed class TransactionSession(
    ClientOptions options, TransactionProtocol protocol, RecordAdmission admission, BatchQueues queues)
    : IAsyncDisposable
{
    private static readonly TimeSpan AbortTimeout = TimeSpan.FromSeconds(15);

    private readonly SemaphoreSlim _step = new(1, 1);
    private readonly ILogger _log = options.CreateLogger();
    private volatile Transaction? _open;
    private bool _needsEpoch = true;

    public TransactionProtocol Protocol => protocol;

    public Task InitAsync(CancellationToken token) => StepAsync(() => EnsureEpochAsync(token), token);

    /// <param name="positions">
    /// The offsets to commit instead of the consumer's own. The caller then keeps its records, and an abort does not
    /// rewind the consumer. It is called under the consumer's lock, and may throw to fail the commit.
    /// </param>
    public async Task<IBrokerTransaction> BeginAsync(
        IConsumerControl? consumer, CancellationToken token, Func<IEnumerable<RecordPosition>>? positions = null)
    {
        GroupOffsets? offsets = consumer is null ? null : OffsetsOf(consumer);
        Transaction? transaction = null;
        await StepAsync(OpenAsync, CancellationToken.None).ConfigureAwait(false);
        return transaction!;

        async Task OpenAsync()
        {
            if (_open is not null)
                throw new InvalidOperationException("this producer has an open transaction; commit or abort it first");
            try
            {
                await EnsureEpochAsync(token).ConfigureAwait(false);
            }
            catch
            {
                if (positions is null)
                    offsets?.Rewind(isInDoubt: false);
                throw;
            }

            queues.ClearRejection();
            admission.SetTransactionOpen(true);
            _open = transaction = new(this, offsets, protocol.NewAcknowledgements()) { Positions = positions };
        }
    }

    public static GroupOffsets OffsetsOf(IConsumerControl consumer) =>
        consumer is ConsumerControl { Settings: { AutoCommit: false, GroupId: not null } } control
            ? control.Offsets
            : throw new ArgumentException("create the consumer with a GroupId and AutoCommit=false", nameof(consumer));

    public static TimeSpan TimeoutOf(IBrokerTransaction transaction) =>
        (transaction as Transaction)?.Timeout ?? ProducerOptions.Default.TransactionTimeout;

    public async ValueTask DisposeAsync()
    {
        if (_open is { } open)
            await open.DisposeAsync().ConfigureAwait(false);
        await protocol.DisposeAsync().ConfigureAwait(false);
    }

    private async Task StepAsync(Func<Task> step, CancellationToken token)
    {
        await _step.WaitAsync(token).ConfigureAwait(false);
        try
        {
            await step().ConfigureAwait(false);
        }
        finally
        {
            _step.Release();
        }
    }

    private async Task EnsureEpochAsync(CancellationToken token)
    {
        if (_needsEpoch || protocol.HasClusterChanged)
            await protocol.InitAsync(token).ConfigureAwait(false);
        _needsEpoch = false;
    }

    private async Task CommitAsync(Transaction transaction, CancellationToken token)
    {
        if (_open != transaction)
            throw new InvalidOperationException("the transaction has already ended");
        admission.SetTransactionOpen(false);
        bool isEnding = false, isInDoubt = false;
        try
        {
            PartitionOffset[] consumed = await FlushAsync(transaction, token).ConfigureAwait(false);
            isEnding = true;
            await protocol.EndAsync(commit: true, () => isInDoubt = true, token).ConfigureAwait(false);
            transaction.Offsets?.MarkCommitted(consumed, store: true);
            (_open, transaction.IsCommitted) = (null, true);
        }
        catch (Exception e)
        {
            isInDoubt |= isEnding && e is not RequestException;
            _log.TransactionStepFailed("commit", e.Message);
            queues.Reject(e);
            await AbortAsync(transaction, isInDoubt).ConfigureAwait(false);
            if (e is RequestException request)
                throw request.ForTransaction(isInDoubt);
            throw;
        }
    }

    /// <summary>Writes records, acknowledgements and offsets concurrently: none is visible before the commit.</summary>
    private async Task<PartitionOffset[]> FlushAsync(Transaction transaction, CancellationToken token)
    {
        Task records = FlushRecordsAsync(token), acknowledgements = Task.CompletedTask;
        if (transaction.Acknowledgements.Close())
        {
            protocol.NoteAcknowledgements();
            acknowledgements = transaction.Acknowledgements.FlushAsync(token);
        }

        // In version 1, the two requests that add partitions would wait for each other.
        if (!protocol.IsVersion2)
            await records.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Task<PartitionOffset[]> offsets = records.IsFaulted || records.IsCanceled || transaction.Offsets is null
            ? Task.FromResult<PartitionOffset[]>([])
            : transaction.Offsets.AddToTransactionAsync(protocol, transaction.Positions, token);

        // Nothing may still use the producer's identity when the abort replaces it.
        await Task.WhenAll(records, acknowledgements, offsets).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await records.ConfigureAwait(false);
        await acknowledgements.ConfigureAwait(false);
        return await offsets.ConfigureAwait(false);
    }

    private async Task FlushRecordsAsync(CancellationToken token)
    {
        await admission.FlushAsync(token).ConfigureAwait(false);
        if (queues.Rejection is { } failure)
            ExceptionDispatchInfo.Throw(failure);
    }

    private async Task AbortAsync(Transaction transaction, bool isInDoubt)
    {
        if (_open != transaction)
            return;
        admission.SetTransactionOpen(false);
        RequestException aborted = new(ErrorCode.TransactionAbortable, "not sent", "the transaction was aborted");
        queues.Reject(aborted);
        admission.FailSerializing(aborted);
        if (transaction.Acknowledgements.Close())
            protocol.NoteAcknowledgements();
        transaction.Acknowledgements.Abort(aborted);
        await admission.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        queues.TakePostError();
        if (transaction.Positions is null)
            transaction.Offsets?.Rewind(isInDoubt);
        _open = null;

        // A new epoch restarts the sequences, in which failed batches leave gaps, and fences delayed requests. Version
        // 2 returns one with the abort. A commit in doubt may not be followed by an abort; the new epoch settles it.
        using CancellationTokenSource timeout = new(AbortTimeout, options.Clock);
        ProducerIdentity before = protocol.Identity;
        if (!isInDoubt)
            await TryAsync("abort", protocol.EndAsync(commit: false, null, timeout.Token)).ConfigureAwait(false);
        _needsEpoch = protocol.Identity == before;
        await TryAsync("recovery", EnsureEpochAsync(timeout.Token)).ConfigureAwait(false);
    }

    private async Task TryAsync(string step, Task attempt)
    {
        try
        {
            await attempt.ConfigureAwait(false);
        }
        catch (Exception e) when (e is RequestException or OperationCanceledException or ObjectDisposedException)
        {
            _log.TransactionStepFailed(step, e.Message);
        }
    }

    private sealed class Transaction(
        TransactionSession session, GroupOffsets? offsets, TransactionAcknowledgements acknowledgements)
        : IBrokerTransaction
    {
        public TransactionAcknowledgements Acknowledgements => acknowledgements;

        public GroupOffsets? Offsets => offsets;

        public Func<IEnumerable<RecordPosition>>? Positions { get; init; }

        public TimeSpan Timeout => session.Protocol.Timeout;

        public bool IsCommitted { get; set; }

        public void Acknowledge(IRecordLock recordLock, AckType type) => acknowledgements.Add(recordLock, type);

        public Task CommitAsync(CancellationToken token = default) =>
            session.StepAsync(() => session.CommitAsync(this, token), CancellationToken.None);

        public Task AbortAsync() => IsCommitted
            ? throw new InvalidOperationException("the transaction is already committed")
            : DisposeAsync().AsTask();

        public ValueTask DisposeAsync() =>
            new(session.StepAsync(() => session.AbortAsync(this, isInDoubt: false), CancellationToken.None));
    }
}
