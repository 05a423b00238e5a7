using System.Text.RegularExpressions;
using Broker.Model;

namespace Broker.Client;

/// <summary>
/// A consumer's subscription, positions and offsets. Members may be called from any thread, from the loop body and from
/// rebalance callbacks. Callbacks must not await <see cref="UnsubscribeAsync"/> or disposal, which wait for them.
/// </summary>
public interface IConsumerControl : IAsyncDisposable, IDisposable
{
    /// <summary>A snapshot of the assigned partitions.</summary>
    IReadOnlyList<TopicPartition> Assignment { get; }

    /// <summary>Whether the consumer is a member of its group now, with or without partitions.</summary>
    bool IsMember { get; }

    /// <summary>Called when the group changes the assignment. Set it before subscribing.</summary>
    RebalanceCallbacks? Rebalance { get; set; }

    /// <summary>Joins the group in the background, or replaces the subscription. Topics need not exist yet.</summary>
    /// <exception cref="ArgumentException">No topic was given.</exception>
    /// <exception cref="InvalidOperationException">
    /// The consumer has no group id, has a manual assignment, or is still unsubscribing.
    /// </exception>
    void Subscribe(params IEnumerable<string> topics);

    /// <summary>Subscribes to every current and future non-internal topic whose whole name matches.</summary>
    /// <exception cref="InvalidOperationException">
    /// The consumer has no group id, has a manual assignment, or is still unsubscribing.
    /// </exception>
    void Subscribe(Regex pattern);

    /// <summary>Revokes all partitions and leaves the group.</summary>
    Task UnsubscribeAsync();

    /// <summary>
    /// Replaces the manual assignment. Partitions that stay keep their position; new ones start at the group's
    /// committed offset, or by <see cref="ConsumerOptions.OffsetReset"/>.
    /// </summary>
    /// <exception cref="RequestException">A partition does not exist. The assignment is unchanged.</exception>
    /// <exception cref="InvalidOperationException">The consumer has a subscription.</exception>
    Task AssignAsync(IEnumerable<TopicPartition> partitions, CancellationToken token = default);

    /// <summary>Replaces the manual assignment, and starts each partition at the given position.</summary>
    /// <exception cref="RequestException">A partition does not exist. The assignment is unchanged.</exception>
    /// <exception cref="InvalidOperationException">The consumer has a subscription.</exception>
    Task AssignAsync(IReadOnlyDictionary<TopicPartition, StartPosition> partitions, CancellationToken token = default);

    /// <summary>Sets the position from which an assigned partition is read next.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The offset is negative.</exception>
    void Seek(TopicPartition partition, StartPosition position);

    /// <summary>Moves past a record that could not be deserialized, unless its partition was revoked.</summary>
    void Skip(RecordDeserializationException error);

    /// <summary>Stops returning records until resumed or revoked. Unassigned partitions are ignored.</summary>
    void Pause(params IEnumerable<TopicPartition> partitions);

    /// <summary>Continues where the partitions were paused. Unassigned partitions are ignored.</summary>
    void Resume(params IEnumerable<TopicPartition> partitions);

    /// <summary>Returns the offset of the next record to read from an assigned partition.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned.</exception>
    /// <exception cref="RequestException">
    /// The position could not be determined within <see cref="ClientOptions.OperationTimeout"/>.
    /// </exception>
    Task<Offset> PositionAsync(TopicPartition partition, CancellationToken token = default);

    /// <summary>The number of offsets from the position to the current end of an assigned partition.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned.</exception>
    Task<long> LagAsync(TopicPartition partition, CancellationToken token = default);

    /// <summary>The offset of a position in any partition, at the consumer's isolation level.</summary>
    /// <exception cref="RequestException">The partition does not exist, or had no leader in time.</exception>
    Task<Offset> ResolveAsync(TopicPartition partition, StartPosition position, CancellationToken token = default);

    /// <summary>The number of partitions of a topic.</summary>
    /// <exception cref="RequestException">The topic does not exist.</exception>
    Task<int> PartitionCountAsync(string topic, CancellationToken token = default);

    /// <summary>
    /// Marks all records before <paramref name="next"/> as processed. The stored offset never moves back. Returns false
    /// and does nothing if the partition is not assigned or has not been read that far.
    /// </summary>
    bool StoreOffset(TopicPartition partition, Offset next);

    /// <summary>
    /// Commits the stored offsets. With <see cref="ConsumerOptions.AutoStoreOffsets"/>, first stores every record
    /// returned so far, including the current one. In <see cref="RebalanceCallbacks.OnRevoked"/>, it leaves out the
    /// records of an iteration that did not complete.
    /// </summary>
    /// <exception cref="RequestException">The member lost its partitions, or the commit failed.</exception>
    /// <exception cref="InvalidOperationException">The consumer has no group id.</exception>
    Task CommitAsync(CancellationToken token = default);

    /// <summary>
    /// Commits the given offsets, each that of the next record to read. A group member may commit only its own
    /// partitions.
    /// </summary>
    /// <exception cref="RequestException">The member lost its partitions, or the commit failed.</exception>
    /// <exception cref="ArgumentOutOfRangeException">An offset is negative.</exception>
    /// <exception cref="InvalidOperationException">The consumer has no group id.</exception>
    Task CommitAsync(IReadOnlyDictionary<TopicPartition, Offset> offsets, CancellationToken token = default);

    /// <summary>The group's committed offset, if any. Waits for a transaction that is committing it.</summary>
    /// <exception cref="InvalidOperationException">The consumer has no group id.</exception>
    Task<Offset?> CommittedAsync(TopicPartition partition, CancellationToken token = default);

    /// <summary>Like <c>DisposeAsync</c>, but blocks the calling thread.</summary>
    void IDisposable.Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
}
