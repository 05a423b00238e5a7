namespace Broker.Server.Configuration;

/// <summary>The effective config of one share group; see <see cref="Metadata.ShareConfigTable"/>.</summary>
internal sealed record ShareGroupConfig
{
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(45);

    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromSeconds(5);

    public TimeSpan LockDuration { get; init; } = TimeSpan.FromSeconds(30);

    public int DeliveryCountLimit { get; init; } = 5;

    /// <summary>Per partition.</summary>
    public int MaxRecordLocks { get; init; } = 2_000;

    /// <summary>Memory limits the locks, and <see cref="MaxRecordLocks"/> only one fetch.</summary>
    public bool LocksByMemory { get; init; }

    /// <summary>A record expires this long after its timestamp, or after its delay. Zero: never.</summary>
    public long RecordTtlMs { get; init; }

    /// <summary>Only a declared queue can have a TTL of zero.</summary>
    public bool HasTtl => RecordTtlMs > 0 || Rules is { TtlMs: 0 };

    /// <summary>A record is dropped if an earlier one within this time has its message id. Zero: never.</summary>
    public long DeduplicationWindowMs { get; init; }

    public bool Deduplicates => DeduplicationWindowMs > 0;

    /// <summary>Later records pass an ungrouped one that backs off, even for a lone sequential consumer.</summary>
    public bool OvertakesRetries { get; init; }

    public bool HasSingleActiveConsumer { get; init; }

    public bool RenewEnabled { get; init; } = true;

    /// <summary>How long a consumer with session locks may take to settle its oldest record. Zero: no limit.</summary>
    public TimeSpan ConsumerTimeout { get; init; }

    public bool ReadCommitted { get; init; }

    public ShareOffsetReset OffsetReset { get; init; }

    /// <summary>How far back <see cref="ShareOffsetReset.ByDuration"/> starts. May reach before 1970.</summary>
    public TimeSpan OffsetResetDuration { get; init; }

    /// <summary>The delay before the first redelivery.</summary>
    public TimeSpan RetryBackoff { get; init; }

    /// <summary>Never less than <see cref="RetryBackoff"/>.</summary>
    public TimeSpan MaxRetryBackoff { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Null if there is none. The topic may have been deleted since it was configured.</summary>
    public string? DeadLetterTopic { get; init; }

    public bool CopiesDeadLetters { get; init; } = true;

    /// <summary>A dead letter at the hop limit stays pending, instead of being discarded.</summary>
    public bool HoldsLoopingLetters { get; init; }

    /// <summary>Null unless the group belongs to a queue that was declared with AMQP 0-9-1 arguments.</summary>
    public QueueRules? Rules { get; init; }

    public bool HasDeadLetters => DeadLetterTopic is not null || Rules is { HasDeadLetterExchange: true };

    /// <summary>Whether a dead letter keeps the content of a record that is given up.</summary>
    public bool KeepsFailedRecords => HasDeadLetters && CopiesDeadLetters;

    public ShareOrdering Ordering { get; init; }

    public bool HasPriorities { get; init; }

    public bool IndexesRemoteRecords { get; init; }

    /// <summary>Whether the next record to deliver may not be the oldest available one.</summary>
    public bool Reorders => HasPriorities || Ordering != ShareOrdering.None;
}

/// <summary>What makes records an ordered group.</summary>
internal enum ShareOrdering
{
    None,
    Group,

    /// <summary>The group id, or the key of a record without one.</summary>
    Key,
    Partition,
}

internal enum ShareOffsetReset
{
    Latest,
    Earliest,
    ByDuration,
}
