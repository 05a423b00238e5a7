using Broker.Model;

namespace Broker.Client;

/// <summary>
/// A member of a share group (KIP-932). Thread-safe: any number of loops may read at once, and each delivery goes to
/// one of them. Disposal ends the loops, sends pending acknowledgements, releases all other records and leaves.
/// </summary>
public interface IQueueConsumer<TKey, TValue> : IAsyncDisposable, IDisposable
{
    /// <summary>A snapshot of the assigned partitions. Other members may have the same ones.</summary>
    IReadOnlyList<TopicPartition> Assignment { get; }

    /// <summary>Whether the last heartbeat succeeded.</summary>
    bool IsMember { get; }

    /// <summary>Whether the group had a dead-letter topic at the last fetch; null if that was not reported.</summary>
    bool? HasDeadLetterTopic => null;

    /// <summary>Joins the group in the background, or replaces the subscription. Topics need not exist yet.</summary>
    /// <exception cref="ArgumentException">No topic was given.</exception>
    void Subscribe(params IEnumerable<string> topics);

    /// <summary>Returns records until the token is cancelled. Retries through broker failures.</summary>
    /// <exception cref="RequestException">The broker rejected a join or fetch. A later read tries again.</exception>
    /// <exception cref="InvalidOperationException">There is no subscription.</exception>
    IAsyncEnumerable<QueueRecord<TKey, TValue>> ReadAsync(CancellationToken token = default);

    /// <summary>Like <see cref="ReadAsync"/>, but returns the available records in non-empty batches.</summary>
    /// <param name="maxRecords">The maximum records per batch; at least 1.</param>
    IAsyncEnumerable<IReadOnlyList<QueueRecord<TKey, TValue>>> ReadBatchesAsync(
        int maxRecords, CancellationToken token = default);

    /// <summary>Returns one batch without prefetching, or an empty one after the timeout (1 ms or more).</summary>
    Task<IReadOnlyList<QueueRecord<TKey, TValue>>> ReceiveAsync(
        int maxRecords, TimeSpan timeout, CancellationToken token = default);

    /// <summary>Waits for the outcome of every earlier accept, release and reject.</summary>
    /// <returns>How many of them were not confirmed since the last flush.</returns>
    Task<long> FlushAsync(CancellationToken token = default);

    /// <summary>Like <c>DisposeAsync</c>, but blocks the calling thread.</summary>
    void IDisposable.Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
}
