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

    /// <summary>
    /// The partitions whose commits are held because a loop ended by an exception or a <c>break</c>, each with its
    /// first unprocessed offset. Seek to it to retry, or store or commit a later offset to accept the records.
    /// </summary>
    IReadOnlyDictionary<TopicPartition, Offset> HeldOffsets => new Dictionary<TopicPartition, Offset>();

    /// <summary>Called when the group changes the assignment. Set it before subscribing.</summary>
    RebalanceCallbacks? Rebalance { get; set; }

    /// <summary>Joins the group in the background, or replaces the subscription. Topics need not exist yet.</summary>
    void Subscribe(params IEnumerable<string> topics);

    /// <summary>Subscribes to every current and future non-internal topic whose whole name matches.</summary>
    void Subscribe(Regex pattern);

    /// <summary>Revokes all partitions and leaves the group.</summary>
    Task UnsubscribeAsync();

    /// <summary>
    /// Replaces the manual assignment. Partitions that stay keep their position; new ones start at the group's
    /// committed offset, or by <see cref="ConsumerOptions.OffsetReset"/>.
    /// </summary>
    /// <exception cref="RequestException">A partition does not exist. The assignment is unchanged.</exception>
    Task AssignAsync(IEnumerable<TopicPartition> partitions, CancellationToken token = default);

    /// <summary>Replaces the manual assignment, and starts each partition at the given position.</summary>
    Task AssignAsync(IReadOnlyDictionary<TopicPartition, StartPosition> partitions, CancellationToken token = default);

    /// <summary>Sets where the next record of an assigned partition comes from.</summary>
    void Seek(TopicPartition partition, StartPosition position);

    /// <summary>Moves past a record that could not be deserialized, unless its partition was revoked.</summary>
    void Skip(RecordDeserializationException error);

    /// <summary>Stops returning records until resumed or revoked. Unassigned partitions are ignored.</summary>
    void Pause(params IEnumerable<TopicPartition> partitions);

    /// <summary>Continues where the partitions were paused. Unassigned partitions are ignored.</summary>
    void Resume(params IEnumerable<TopicPartition> partitions);

    /// <summary>The offset at which an assigned partition is read next.</summary>
    Task<Offset> PositionAsync(TopicPartition partition, CancellationToken token = default);

    /// <summary>The number of offsets from the position to the current end of an assigned partition.</summary>
    Task<long> LagAsync(TopicPartition partition, CancellationToken token = default);

    /// <summary>The offset of a position in any partition, at the consumer's isolation level.</summary>
    Task<Offset> ResolveAsync(TopicPartition partition, StartPosition position, CancellationToken token = default);

    /// <summary>The number of partitions of a topic.</summary>
    Task<int> PartitionCountAsync(string topic, CancellationToken token = default);

    /// <summary>
    /// Marks all records before <paramref name="next"/> as processed. The stored offset never moves back. Returns false
    /// and does nothing if the partition is not assigned or has not been read that far.
    /// </summary>
    bool StoreOffset(TopicPartition partition, Offset next);

    /// <summary>
    /// Commits the stored offsets. With <see cref="ConsumerOptions.AutoStoreOffsets"/>, first stores every record
    /// returned so far, including the current one. In <see cref="RebalanceCallbacks.OnRevoked"/>, it leaves out the
    /// records of an iteration that did not complete. While a loop runs, it does not pass <see cref="HeldOffsets"/>.
    /// </summary>
    /// <exception cref="RequestException">The member lost its partitions, or the commit failed.</exception>
    Task CommitAsync(CancellationToken token = default);

    /// <summary>Commits the offsets to read next. A group member may commit only its own partitions.</summary>
    Task CommitAsync(IReadOnlyDictionary<TopicPartition, Offset> offsets, CancellationToken token = default);

    /// <summary>The group's committed offset, if any. Waits for a transaction that is committing it.</summary>
    Task<Offset?> CommittedAsync(TopicPartition partition, CancellationToken token = default);

    /// <summary>As asynchronous disposal, but blocks the calling thread.</summary>
    void IDisposable.Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
}
