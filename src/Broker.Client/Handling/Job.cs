using Broker.Client.Queues.Consuming;

namespace Broker.Client.Handling;

/// <summary>One delivery of a queue's record, and the calls that process it.</summary>
internal abstract class Job(RecordPosition id, int deliveryCount, IRecordLock recordLock)
{
    private const int KafkaDeliveryLimit = 5;

    public RecordPosition Id => id;

    public IRecordLock Lock => recordLock;

    /// <summary>Null for an application's fake.</summary>
    public RecordLock? Held => recordLock as RecordLock;

    /// <summary>Null on Apache Kafka, which does not report it.</summary>
    public int? DeliveryLimit => Held?.Partition.State.DeliveryLimit is > 0 and int known ? known : null;

    public int DeliveriesLeft => (DeliveryLimit ?? KafkaDeliveryLimit) - deliveryCount;

    /// <summary>Calls the application once. Returns null if the job needs no further outcome.</summary>
    public abstract Task<JobFailure?> AttemptAsync(CallPermit permit);

    /// <summary>Reports that the job stays locked, because it would be lost or blamed if it were released.</summary>
    public abstract void Kept(string reason, Exception error);

    /// <summary>Called once, after the last call.</summary>
    public virtual void Ended()
    {
    }

    /// <summary>Acknowledges the job, unless the application has done that.</summary>
    public void Settle(AckType outcome)
    {
        try
        {
            if (!Lock.IsAcknowledged)
                Lock.Acknowledge(outcome);
        }
        catch (InvalidOperationException) when (Lock.IsAcknowledged)
        {
            // A call that outlived its time limit has just acknowledged the record itself.
        }
    }

    public override string ToString() => $"{id.Partition} offset {id.Offset}";
}

/// <param name="IsTemporary">If false, the job becomes a dead letter at once.</param>
/// <param name="IsEvidence">Whether the circuit breaker counts it. A cancelled call shows nothing.</param>
internal readonly record struct JobFailure(Exception Error, bool IsTemporary, bool IsEvidence = true);
