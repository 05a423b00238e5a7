namespace Broker.Client.Hosting;

/// <summary>Processes the records of one partition in batches, in offset order. Delivery is at least once.</summary>
public interface IBatchHandler<TKey, TValue>
{
    /// <summary>
    /// All records are processed when it returns. If it throws, each is passed again in a batch of its own, so that
    /// retries and dead letters apply only to those that fail.
    /// </summary>
    Task HandleAsync(IReadOnlyList<ConsumedRecord<TKey, TValue>> records, CancellationToken token);
}
