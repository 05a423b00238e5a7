using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions.Producers;
using Broker.Storage;

namespace Broker.Server.Partitions;

/// <summary>
/// This broker's replica of a partition, as Kafka clients use it. All members: any thread, and none blocks. Outcomes
/// are
/// values; what is thrown is a broken invariant.
/// </summary>
internal interface IPartition
{
    PartitionId Id { get; }

    /// <summary>The size of the log's files; 0 while there is no log yet.</summary>
    long SizeInBytes { get; }

    /// <summary>The leader that this replica knows of.</summary>
    LeaderView Leader { get; }

    /// <summary>
    /// The replica led in its latest known term and has stepped down. The other replicas may have elected a leader that
    /// it cannot reach.
    /// </summary>
    bool HasSteppedDown { get; }

    /// <summary>
    /// The replica led within the last minutes, so clients with stale metadata may still treat it as the leader.
    /// </summary>
    bool HasLedLately { get; }

    /// <summary>
    /// Validates the batch and proposes it to the group. Batches are appended in the order of these calls. Completes
    /// when the batch is acknowledged or rejected, at <paramref name="deadline"/> at the latest.
    /// </summary>
    /// <param name="acks">1, or -1 for all.</param>
    /// <param name="deadline">A timestamp of the broker's TimeProvider.</param>
    ValueTask<ProduceOutcome> ProduceAsync(in ProduceBatch batch, short acks, long deadline);

    /// <summary>
    /// Reads whole batches below the high watermark, up to <paramref name="maxBytes"/>; with
    /// <paramref name="atLeastOne"/>, the first batch may exceed that. Completes synchronously from memory, and
    /// otherwise reads on a disk loop. <paramref name="into"/> holds the buffers until it is cleared. It never waits
    /// for remote storage: it starts the download, returns nothing, and wakes the waiters later.
    /// </summary>
    ValueTask<FetchOutcome> ReadAsync(FetchPosition position, int maxBytes, bool atLeastOne, LogSlices into);

    /// <summary>
    /// Counts the changes that wake waiters, also while there are none. Read it before the state. Null if they are not
    /// counted, so that a waiting fetch always reads again.
    /// </summary>
    long? Changes => null;

    /// <summary>
    /// Wakes the waiter once, when the high watermark or log start advances or leadership changes. Register before
    /// reading the state, so that no change is missed.
    /// </summary>
    void Watch(PartitionWaiter waiter);

    /// <summary>Removes a waiter, if it is still registered.</summary>
    void Unwatch(PartitionWaiter waiter);

    /// <summary>
    /// ListOffsets: finds the first record at or after a time in Unix milliseconds, or a special offset: -1 the latest,
    /// -2 the earliest, -3 the largest timestamp, -4 the first local offset, -5 the last tiered offset, -6 the first
    /// offset that is yet to be uploaded. Without an epoch, the leader's result is linearizable (ReadIndex). A replica
    /// that knows of no leader returns only results that cannot change.
    /// </summary>
    ValueTask<OffsetOutcome> LookUpAsync(long timestamp, Term expectedEpoch, bool readCommitted);

    /// <summary>
    /// Advances the log start to an offset, or to the current high watermark if null. Completes when that is committed
    /// and applied locally, is rejected, or times out. After a timeout, the deletion may still happen.
    /// </summary>
    Task<DeleteOutcome> DeleteRecordsAsync(Offset? before, TimeSpan patience, CancellationToken cancellation);

    /// <summary>
    /// This replica's view of its Raft group, for diagnostics; null while the replica is not running.
    /// </summary>
    ValueTask<GroupView?> ViewAsync(CancellationToken cancellation);

    /// <summary>The committed state of this replica's idempotent producers, sorted by producer id.</summary>
    Task<ProducersOutcome> ProducersAsync();

    /// <summary>The end offset of a leader epoch in this log (KIP-320).</summary>
    ValueTask<EpochEndOutcome> EndOfEpochAsync(Term epoch, Term currentEpoch);
}
