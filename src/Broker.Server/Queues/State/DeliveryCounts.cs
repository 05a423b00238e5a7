namespace Broker.Server.Queues.State;

/// <summary>Counts records by what happened to them. Thread-safe.</summary>
internal sealed class DeliveryCounts
{
    private readonly long[] _counts = new long[(int)DeliveryEvent.Removed + 1];

    public long this[DeliveryEvent kind] => Volatile.Read(ref _counts[(int)kind]);

    public void Add(DeliveryEvent kind, long records) => Interlocked.Add(ref _counts[(int)kind], records);
}

internal enum DeliveryEvent
{
    Accepted,
    Redelivered,
    Rejected,
    Exhausted,
    Expired,
    DeadLettered,
    Delivered,
    Purged,

    /// <summary>The record repeated a message id.</summary>
    Deduplicated,

    /// <summary>The queue's length limit displaced the record.</summary>
    Dropped,

    /// <summary>The record failed, and no dead letter has its content.</summary>
    Discarded,

    /// <summary>The log start passed the record before it was finished.</summary>
    Removed,
}
