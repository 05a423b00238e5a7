using Broker.Model;

namespace Broker.Client;

/// <summary>
/// Reads records as a group member or from assigned partitions, in order within each partition. One loop reads at a
/// time; a later loop continues after the last returned record. Disposal ends the loop, commits and leaves the group.
/// Prefer <see cref="ConsumerCallbacks"/>, which retries a record whose processing fails.
/// </summary>
public interface IBrokerConsumer<TKey, TValue> : IConsumerControl
{
    /// <summary>Returns records until the token is cancelled. Retries through broker failures.</summary>
    /// <exception cref="RecordDeserializationException">Thrown until the record is skipped.</exception>
    /// <exception cref="RequestException">A partition can't be read, or the group can't be joined.</exception>
    /// <exception cref="InvalidOperationException">There is no subscription or assignment.</exception>
    IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ReadAsync(CancellationToken token = default);

    /// <summary>
    /// Like <see cref="ReadAsync"/>, but returns the available records in non-empty batches of up to
    /// <see cref="ConsumerOptions.MaxBatchRecords"/>.
    /// </summary>
    IAsyncEnumerable<ConsumedBatch<TKey, TValue>> ReadBatchesAsync(CancellationToken token = default);

    /// <summary>
    /// Reads these manually assigned partitions up to, but not including, their end offsets. It ends even if the last
    /// offsets are transaction markers, aborted or compacted away.
    /// </summary>
    /// <exception cref="InvalidOperationException">The consumer has a subscription.</exception>
    IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ReadUntilAsync(
        IReadOnlyDictionary<TopicPartition, Offset> ends, CancellationToken token = default);
}
