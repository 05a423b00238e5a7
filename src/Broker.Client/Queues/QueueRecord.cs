using Broker.Model;

namespace Broker.Client;

/// <summary>
/// A record that is locked for this consumer until it is accepted, released or rejected, or the lock expires. It may be
/// kept after its loop iteration, and acknowledged in any order and from any thread.
/// </summary>
public sealed class QueueRecord<TKey, TValue>(
    ConsumedRecord<TKey, TValue> record, int deliveryCount, IRecordLock recordLock)
{
    /// <summary>The record without its lock. If there is an <see cref="Error"/>, key and value are defaults.</summary>
    public ConsumedRecord<TKey, TValue> Record => record;

    public TopicPartition Partition => record.Partition;

    public Offset Offset => record.Offset;

    public DateTimeOffset Timestamp => record.Timestamp;

    public IReadOnlyList<KeyValuePair<string, byte[]?>> Headers => record.Headers;

    /// <summary>The deserialized key, or the type's default if the record has none.</summary>
    /// <exception cref="RecordDeserializationException">See <see cref="Error"/>.</exception>
    public TKey Key => Error is null ? record.Key : throw Error;

    /// <summary>The deserialized value, or the type's default for a tombstone.</summary>
    /// <exception cref="RecordDeserializationException">See <see cref="Error"/>.</exception>
    public TValue Value => Error is null ? record.Value! : throw Error;

    /// <summary>The raw bytes and the cause, if deserialization failed. Reject or release such a record.</summary>
    public RecordDeserializationException? Error { get; init; }

    /// <summary>1 for the first delivery. A delivery that a failover interrupted may not be counted.</summary>
    public int DeliveryCount => deliveryCount;

    /// <summary>The acquisition lock of this delivery.</summary>
    public IRecordLock Lock => recordLock;

    /// <inheritdoc cref="AckType.Accept"/>
    /// <remarks>A hosted handler's job is accepted once the records that the call has posted are stored.</remarks>
    public void Accept() => recordLock.Acknowledge(AckType.Accept);

    /// <inheritdoc cref="AckType.Release"/>
    public void Release() => recordLock.Acknowledge(AckType.Release);

    /// <inheritdoc cref="AckType.Reject"/>
    public void Reject() => recordLock.Acknowledge(AckType.Reject);

    /// <summary>Releases the record. If this was its last delivery, its dead letter carries the reason.</summary>
    public void Release(string reason)
    {
        recordLock.SetError(reason);
        Release();
    }

    /// <summary>Rejects the record. Its dead letter carries the reason.</summary>
    public void Reject(string reason)
    {
        recordLock.SetError(reason);
        Reject();
    }

    /// <summary>Accepts the record if the transaction commits, and releases it if that aborts.</summary>
    /// <inheritdoc cref="IBrokerTransaction.Acknowledge" path="/exception"/>
    public void Accept(IBrokerTransaction transaction) => transaction.Acknowledge(recordLock, AckType.Accept);

    /// <summary>Rejects the record if the transaction commits, and releases it if that aborts.</summary>
    /// <inheritdoc cref="IBrokerTransaction.Acknowledge" path="/exception"/>
    public void Reject(IBrokerTransaction transaction) => transaction.Acknowledge(recordLock, AckType.Reject);

    /// <summary>Accepts the record and returns the outcome. The token cancels only the wait.</summary>
    public Task<AckResult> AcceptAsync(CancellationToken token = default) => SendAsync(AckType.Accept, token);

    /// <summary>Releases the record and returns the outcome. The token cancels only the wait.</summary>
    public Task<AckResult> ReleaseAsync(CancellationToken token = default) => SendAsync(AckType.Release, token);

    /// <summary>Rejects the record and returns the outcome. The token cancels only the wait.</summary>
    public Task<AckResult> RejectAsync(CancellationToken token = default) => SendAsync(AckType.Reject, token);

    /// <summary>Restarts the lock's timeout and returns the outcome. The token cancels only the wait.</summary>
    public Task<AckResult> RenewAsync(CancellationToken token = default) => SendAsync(AckType.Renew, token);

    private Task<AckResult> SendAsync(AckType type, CancellationToken token) =>
        recordLock.AcknowledgeAsync(type).WaitAsync(token);
}
