using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Partitions;
using Broker.Server.Queues.State;
using Broker.Storage;

namespace Broker.Server.Queues;

/// <summary>
/// Where a <see cref="SharePartition"/> reads its records and keeps its state: a replicated partition, or the local
/// store of a transient queue. Thread-safe.
/// </summary>
internal interface IQueueStore
{
    PartitionId Id { get; }

    string Topic { get; }

    QueueTerms Terms { get; }

    ShareBudget Budget { get; }

    /// <summary>Null for a local store. That has no later leader, so its state is never written.</summary>
    Partition? Partition { get; }

    /// <summary>For the current term. Null for a local store, which has only jobs.</summary>
    LogGaps? Gaps => null;

    bool IsAttached { get; }

    long LogStart { get; }

    /// <summary>The records before this offset are only in remote storage.</summary>
    long LocalStart { get; }

    /// <summary>The end of the committed records, or of those that no open transaction precedes.</summary>
    long EndOf(bool readCommitted);

    QueueRules ConfigOf(string group, ClusterImage image);

    /// <summary>Reads whole batches, and at least one unless no record is left from that offset on.</summary>
    ValueTask<FetchOutcome> ReadAsync(long offset, int maxBytes, bool readCommitted, LogSlices into);

    /// <summary>For a local store, under the share-partition's lock: frees the records that have finished.</summary>
    void Free(ShareLedger ledger, RangeMap<RecordState> changes)
    {
    }
}
