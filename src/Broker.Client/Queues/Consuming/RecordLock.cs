using Broker.Client.Administration;
using Broker.Client.Producing;
using Broker.Client.Transactions;
using Broker.Protocol;

namespace Broker.Client.Queues.Consuming;

/// <summary>
/// One acquired record, or a range of acquired offsets without records. Guarded by the state's lock, which the
/// interface's members take. Times are timestamps of the client's clock.
/// </summary>
internal sealed class RecordLock(SessionPartition partition, long first, long last) : IRecordLock
{
    /// <summary>Acknowledges offsets that have no record.</summary>
    public const AckType Gap = 0;

    private const int MaxErrorLength = 512;
    private const string LostLock = "its lock had ended, and another worker may have it";

    private CancellationTokenSource? _lost;
    private TaskCompletionSource<AckResult>? _done;
    private TaskCompletionSource<AckResult>? _renewed;

    /// <summary>An acceptance that waits for the records of the <see cref="Call"/>.</summary>
    private Task? _accepting;

    public SessionPartition Partition => partition;

    public long First => first;

    public long Last => last;

    /// <summary>The <see cref="QueueRecord{TKey, TValue}"/>, until the application takes it.</summary>
    public object? Record { get; set; }

    /// <summary>The raw record, until an asynchronous serde has read it. The lock is renewed meanwhile.</summary>
    public ConsumedRecord? Undecoded { get; set; }

    /// <summary>Whether it waits between its handler's calls. The lock is renewed meanwhile.</summary>
    public bool IsPaused { get; private set; }

    public int Bytes { get; init; }

    public int DeliveryCount { get; init; }

    /// <summary>
    /// Whether it may go back uncounted after its work was interrupted. The first delivery counts unless it is the only
    /// one, because a count above 1 shows that work may have begun.
    /// </summary>
    public bool IsRefundable => DeliveryCount > 1 || partition.State.DeliveryLimit == 1;

    public long ExpiresAt { get; set; }

    /// <summary>When the record arrived or, once it is read, when it was read.</summary>
    public long Since { get; set; }

    public bool IsRead { get; set; }

    /// <summary>Whether its final acknowledgement is in flight.</summary>
    public bool IsSent { get; set; }

    /// <summary>Whether an earlier request with its final acknowledgement may have been applied.</summary>
    public bool IsInDoubt { get; set; }

    public bool IsRenewalRefused { get; private set; }

    /// <summary>The final acknowledgement.</summary>
    public AckType? Type { get; private set; }

    /// <summary>The application's reason for a release or rejection.</summary>
    public string? Error { get; private set; }

    /// <summary>The transaction that the final acknowledgement belongs to.</summary>
    public TransactionAcknowledgements? Transaction { get; private set; }

    /// <summary>Set once, when the lock ends.</summary>
    public AckResult? Result { get; private set; }

    public Task<AckResult> Done => Result is { } result ? Task.FromResult(result) : (_done ??= NewSource()).Task;

    public bool IsAcknowledged => Type is not null;

    /// <summary>The hosted handler's call that processes it.</summary>
    public PostedRecords? Call { get; set; }

    bool IRecordLock.IsAcknowledged => IsAccepting || IsAcknowledged;

    private bool IsAccepting => _accepting is { IsCompleted: false } && Call!.IsRunning;

    public CancellationToken Lost
    {
        get
        {
            lock (partition.State.Lock)
                return Result == AckResult.LockLost ? new(canceled: true) : (_lost ??= new()).Token;
        }
    }

    public void Acknowledge(AckType type)
    {
        if (type is < AckType.Accept or > AckType.Renew)
            OptionChecks.Defined(type);
        if (type == AckType.Accept && TryAcceptLater())
            return;
        lock (partition.State.Lock)
        {
            if (IsAccepting && type is AckType.Release or AckType.Reject)
                throw AlreadyAcknowledged();
            Enqueue(type);
        }
    }

    public void SetError(string reason)
    {
        ArgumentNullException.ThrowIfNull(reason);

        // Runes replace unpaired surrogates, which have no encoding.
        lock (partition.State.Lock)
            Error = IsAcknowledged ? Error : string.Concat(reason.EnumerateRunes().Take(MaxErrorLength));
    }

    public Task<AckResult> AcknowledgeAsync(AckType type)
    {
        if (type == AckType.Accept && TryAcceptLater())
            return SendAfterAsync(_accepting!);
        lock (partition.State.Lock)
        {
            Acknowledge(type);
            if (Transaction is not null)
                return Task.FromResult(AckResult.LockLost);
            Task<AckResult> done = SendAsync();
            return type == AckType.Renew && _renewed is not null ? _renewed.Task : done;
        }

        async Task<AckResult> SendAfterAsync(Task accepting)
        {
            await accepting.ConfigureAwait(false);
            return await SendAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Sends the queued acknowledgement without lingering.</summary>
    public Task<AckResult> SendAsync()
    {
        lock (partition.State.Lock)
        {
            if (Result is null && !IsSent)
                partition.State.SendAcknowledgements();
            return Done;
        }
    }

    /// <summary>Acknowledges in a transaction. Returns false for a repetition.</summary>
    public bool Join(TransactionAcknowledgements transaction, AckType type)
    {
        lock (partition.State.Lock)
        {
            if (Transaction == transaction && Type == type)
                return false;
            if (Type is not null)
                throw AlreadyAcknowledged();
            if (!partition.State.SupportsTransactions || !transaction.HasOwnEpoch)
                throw ApacheKafka.Lacks($"{partition.Name}: offset {first} can't be acknowledged in a transaction");

            (Type, Transaction) = (type, transaction);
            if (Result is null)
            {
                partition.Enqueue(this, isRenewal: false);
                return true;
            }

            partition.State.Count(this);
            FailTransaction(ErrorCode.InvalidRecordState, LostLock);
            return true;
        }
    }

    /// <summary>Fails the transaction, and turns the acknowledgement into a plain release.</summary>
    public void LeaveTransaction(ErrorCode code, string? message)
    {
        FailTransaction(code, message);
        (Type, Transaction, IsSent) = (AckType.Release, null, false);
    }

    /// <summary>The transaction is being aborted.</summary>
    public void ReleaseIfUnsent()
    {
        lock (partition.State.Lock)
        {
            if (Transaction is null || Result is not null || IsSent)
                return;
            (Type, Transaction) = (AckType.Release, null);
            partition.EnqueueRelease(this);
            partition.State.SendAcknowledgements();
        }
    }

    public void Enqueue(AckType type)
    {
        if (type == AckType.Renew)
        {
            if (Type is null && Result is null && _renewed is null)
            {
                _renewed = NewSource();
                partition.Enqueue(this, isRenewal: true);
            }
        }
        else if (Type is null)
        {
            Type = type;
            if (Result is null)
                partition.Enqueue(this, isRenewal: false);
            else
                partition.State.Count(this);
        }
        else if (Type != type && !(Transaction is not null && type == AckType.Release))
        {
            // An error handler may release a record that it has given to a transaction: the abort does that.
            throw AlreadyAcknowledged();
        }
    }

    /// <summary>Releases a record that a reader took but the application never saw, without counting it.</summary>
    public void ReleaseUnseen()
    {
        if (IsAcknowledged)
            return;
        IsRead = false;
        Enqueue(AckType.Release);
    }

    /// <summary>Also restarts the processing time, of which a pause is no part. Takes the state's lock.</summary>
    public void SetPaused(bool isPaused)
    {
        lock (partition.State.Lock)
            (IsPaused, Since) = (isPaused, partition.State.Options.Clock.GetTimestamp());
        partition.State.Signal.Set();
    }

    public void CompleteRenewal(AckResult result)
    {
        IsRenewalRefused = result == AckResult.Refused;
        _renewed?.SetResult(result);
        _renewed = null;
    }

    public void Complete(AckResult result)
    {
        if (Result is not null)
            return;
        Result = result = result == AckResult.LockLost && IsInDoubt ? AckResult.Unknown : result;
        if (result != AckResult.Confirmed)
            FailTransaction(ErrorCode.InvalidRecordState, LostLock);
        partition.State.Count(this);
        _done?.SetResult(result);
        CompleteRenewal(result);

        // Asynchronously, so that the application's callbacks do not run under the lock.
        if (result == AckResult.LockLost)
            _ = _lost?.CancelAsync();
    }

    private static TaskCompletionSource<AckResult> NewSource() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private InvalidOperationException AlreadyAcknowledged() =>
        new($"{partition.Name}: offset {first} was already acknowledged: {Type}");

    private void FailTransaction(ErrorCode code, string? message) => Transaction?.Fail(
        new RequestException(code, $"{partition.Name}: offset {first} was not acknowledged", message)
        {
            Partition = partition.Name,
        });

    private bool TryAcceptLater()
    {
        if (IsAccepting)
            return true;
        _accepting = IsAcknowledged ? null : Call?.Defer(Accept);
        return _accepting is not null;

        void Accept()
        {
            lock (partition.State.Lock)
                Enqueue(Type ?? AckType.Accept);
        }
    }
}
