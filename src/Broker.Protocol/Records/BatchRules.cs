namespace Broker.Protocol.Records;

/// <summary>What a topic asks of a batch beyond its shape.</summary>
/// <param name="MaxBatchBytes">The largest whole batch, in bytes (<c>max.message.bytes</c>).</param>
/// <param name="OpenCompressed">Inflates compressed batches and walks their records too.</param>
/// <param name="MaxInflatedBytes">How far a compressed batch may inflate before it is refused.</param>
internal readonly record struct BatchRules(
    int MaxBatchBytes, bool OpenCompressed = false, int MaxInflatedBytes = 256 << 20)
{
    /// <summary>The most decompressed bytes held in memory at once: a snappy block or a zstd window.</summary>
    public int MaxBufferBytes
    {
        get => field > 0 ? field : int.MaxValue;
        init;
    }

    /// <summary>Rejects records with a null key, as a compacted topic does.</summary>
    public bool RequiresKeys { get; init; }

    /// <summary>The earliest timestamp accepted, in Unix milliseconds. -1 (no timestamp) is always accepted.</summary>
    public long? MinTimestamp { get; init; }

    /// <summary>The latest timestamp accepted, in Unix milliseconds. Null means no limit.</summary>
    public long? MaxTimestamp { get; init; }

    /// <summary>Rejects records with invalid delay or expiry headers. Null skips the check.</summary>
    public ScheduleRules? Schedule { get; init; }

    /// <summary>Checks keys and values. Null skips them without holding them in memory.</summary>
    public IRecordCheck? Content { get; init; }

    /// <summary>The batch comes from a log, so compaction may have removed records and set a delete horizon.</summary>
    internal bool IsStored { get; init; }
}
