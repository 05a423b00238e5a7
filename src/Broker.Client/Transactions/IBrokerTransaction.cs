namespace Broker.Client;

/// <summary>An open transaction. Disposal aborts it unless it has ended.</summary>
public interface IBrokerTransaction : IAsyncDisposable
{
    /// <summary>
    /// Accepts, releases or rejects a queue record if this transaction commits. Otherwise the record is released, and
    /// the delivery counts. The commit fails if the record's lock was lost. Thread-safe.
    /// </summary>
    /// <exception cref="RequestException">
    /// UNSUPPORTED_VERSION: the cluster is Apache Kafka. The record stays locked.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The transaction has ended, or the record was already acknowledged in another way.
    /// </exception>
    void Acknowledge(IRecordLock recordLock, AckType type) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(Acknowledge)}");

    /// <summary>Flushes and commits. The transaction has ended afterwards, even if this throws.</summary>
    /// <exception cref="RequestException">
    /// The transaction was aborted or, with <see cref="RequestException.MayHaveBeenWritten"/>, its result is unknown.
    /// </exception>
    /// <exception cref="OperationCanceledException">The result is unknown.</exception>
    /// <exception cref="InvalidOperationException">The transaction has already ended.</exception>
    Task CommitAsync(CancellationToken token = default);

    /// <summary>
    /// Discards the transaction's records and offsets, and releases its queue records. If the coordinator is
    /// unavailable, the abort is completed by the next transaction or by the transaction timeout.
    /// </summary>
    /// <exception cref="InvalidOperationException">The transaction is already committed.</exception>
    Task AbortAsync();
}
