using System.Runtime.ExceptionServices;
using Broker.Client.Producing;
using Broker.Client.Queues.Consuming;

namespace Broker.Client.Transactions;

/// <summary>
/// The queue records that one transaction acknowledges, from any number of consumers. Each consumer sends them over
/// its own share session, so a record's lock turns into a hold long before the commit. Thread-safe.
/// </summary>
/// <param name="deadline">A timestamp of the producer's clock, by which the transaction has timed out.</param>
internal sealed class TransactionAcknowledgements(
    string id, ProducerIdentity producer, ClientOptions options, long deadline)
{
    // Taken before a consumer's lock, never inside it.
    private readonly Lock _gate = new();
    private readonly List<RecordLock> _records = [];
    private readonly TaskCompletionSource<RequestException> _failure =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isClosed;

    public string Id => id;

    public ProducerIdentity Producer => producer;

    /// <summary>Only its own epoch keeps an acknowledgement out of the previous transaction.</summary>
    public required bool HasOwnEpoch { get; init; }

    public bool MayRetry => !_failure.Task.IsCompleted && !Deadlines.HasPassed(options, deadline);

    public void Add(IRecordLock recordLock, AckType type)
    {
        ArgumentNullException.ThrowIfNull(recordLock);
        if (type is not (AckType.Accept or AckType.Release or AckType.Reject))
            throw new ArgumentOutOfRangeException(nameof(type), type, "a transaction can accept, release or reject");
        if (recordLock is not RecordLock record)
            throw new ArgumentException("the record is not from a queue consumer of this SDK", nameof(recordLock));
        lock (_gate)
        {
            if (_isClosed)
                throw new InvalidOperationException("the transaction has already ended");
            if (record.Join(this, type))
                _records.Add(record);
        }
    }

    /// <summary>The transaction can no longer commit.</summary>
    public void Fail(RequestException cause) => _failure.TrySetResult(cause);

    /// <summary>Refuses further records, and returns whether there are any.</summary>
    public bool Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            return _records.Count > 0;
        }
    }

    /// <summary>After <see cref="Close"/>: sends what is left, and waits until the brokers hold every record.</summary>
    public async Task FlushAsync(CancellationToken token)
    {
        Task held = Task.WhenAll(_records.Select(record => record.SendAsync()));
        await Task.WhenAny(held, _failure.Task).WaitAsync(token).ConfigureAwait(false);
        if (_failure.Task.IsCompleted)
            ExceptionDispatchInfo.Throw(await _failure.Task.ConfigureAwait(false));
    }

    /// <summary>After <see cref="Close"/>: releases the records that the transaction does not hold yet.</summary>
    public void Abort(RequestException cause)
    {
        Fail(cause);
        _records.ForEach(record => record.ReleaseIfUnsent());
    }
}
