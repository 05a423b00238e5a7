namespace Broker.Client;

/// <summary>The lock on one delivery of a record. Thread-safe.</summary>
public interface IRecordLock
{
    /// <summary>Cancelled when the consumer finds that the lock ended before the record was acknowledged.</summary>
    CancellationToken Lost { get; }

    /// <summary>Whether the record was accepted, released or rejected, with or without confirmation.</summary>
    bool IsAcknowledged { get; }

    /// <summary>Adds an acknowledgement to the next batch. Repeating it has no effect.</summary>
    /// <exception cref="InvalidOperationException">The record was already acknowledged in another way.</exception>
    void Acknowledge(AckType type);

    /// <summary>
    /// Gives the reason for a release or rejection that follows, also in a transaction. If that makes the record a dead
    /// letter, it carries the first 512 bytes. Apache Kafka ignores it.
    /// </summary>
    void SetError(string reason)
    {
    }

    /// <summary>Like <see cref="Acknowledge"/>, but sends the batch without lingering and returns the result.</summary>
    Task<AckResult> AcknowledgeAsync(AckType type);
}
