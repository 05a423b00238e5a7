using Broker.Storage;

namespace Broker.Server.Routing;

/// <summary>The limits of one read, browse or receive.</summary>
/// <param name="MaxRecords">At least 1. Never exceeded.</param>
/// <param name="Wait">How long to wait for a first record. Zero returns what all partitions have now.</param>
internal readonly record struct FetchOptions(int MaxRecords, TimeSpan Wait)
{
    /// <summary>A page ends with the record that reaches this size.</summary>
    public int MaxBytes { get; init; } = 1 << 20;

    /// <summary>For reads. A group has its own isolation level.</summary>
    public bool ReadCommitted { get; init; } = true;

    /// <summary>For reads: a position before the log start moves there, instead of OFFSET_OUT_OF_RANGE.</summary>
    public bool SkipsDeleted { get; init; }

    /// <summary>Returns a record above the decompression limit as <see cref="IncomingRecord.Large"/>.</summary>
    public bool AllowsLargeRecords { get; init; }

    /// <summary>For receives: a JMS selector. Records that do not match stay available to other consumers.</summary>
    public string? Selector { get; init; }

    /// <summary>While this budget is full, the call takes no records. The caller charges it for the result.</summary>
    public MemoryBudget? Memory { get; init; }
}

/// <summary>The next offset to read in a partition.</summary>
internal record struct ReadPosition(int Partition, long Offset)
{
    public const long Latest = -1;
    public const long Earliest = -2;

    public static ReadPosition[] All(int partitions) =>
        [.. Enumerable.Range(0, partitions).Select(static index => new ReadPosition(index, 0))];
}

/// <summary>The result of a read, browse or receive. With an error it has no records.</summary>
/// <param name="Records">In offset order within each partition.</param>
/// <param name="Error">
/// LEADER_NOT_AVAILABLE if no partition was reachable until the session's timeout, THROTTLING_QUOTA_EXCEEDED if
/// the memory budget stayed full as long, and KAFKA_STORAGE_ERROR if remote storage failed. After these, the call can
/// be repeated.
/// </param>
internal sealed record FetchResult(IReadOnlyList<IncomingRecord> Records, RouteError? Error = null)
{
    /// <summary>The topic's current number of partitions.</summary>
    public int Partitions { get; init; }

    /// <summary>For reads: whether every position is at the end of its partition.</summary>
    public bool IsCaughtUp { get; init; }

    /// <summary>The partitions without a reachable leader, in ascending order.</summary>
    public IReadOnlyList<int> Unavailable { get; init; } = [];

    /// <summary>For receives: how long timed locks last.</summary>
    public TimeSpan LockDuration { get; init; }
}
