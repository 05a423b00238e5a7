namespace Broker.Protocol.Admin;

/// <summary>An unfinished job, as it was when a peek saw it.</summary>
/// <param name="Timestamp">Unix milliseconds.</param>
/// <param name="DeliveryCount">The deliveries that have ended so far; 0 for a new job.</param>
internal sealed record PeekedJob(
    int Partition,
    long Offset,
    long Timestamp,
    byte[]? Key,
    byte[]? Value,
    IReadOnlyList<KeyValuePair<string, byte[]?>> Headers,
    int DeliveryCount)
{
    /// <summary>The end of its delay or retry backoff in Unix milliseconds; null if it is due.</summary>
    public long? DelayedUntil { get; init; }

    /// <summary>Whether a worker has it.</summary>
    public bool IsLocked { get; init; }
}
