using Broker.Client.Producing;

namespace Broker.Client.Hosting.Processing;

/// <summary>A record in its partition's window. Guarded by the dispatcher's lock, or owned by its call.</summary>
internal sealed class PendingRecord(ConsumedRecord<byte[], byte[]> raw, PartitionWindow window, long sequence)
{
    public ConsumedRecord<byte[], byte[]> Raw { get; } = raw;

    public RecordPosition Id => new(Raw.Partition, Raw.Offset);

    public PartitionWindow Window => window;

    /// <summary>The order of reading, across partitions.</summary>
    public long Sequence { get; } = sequence;

    public long Size { get; } = (raw.Key?.Length ?? 0L) + (raw.Value?.Length ?? 0L)
        + raw.Headers.Sum(header => header.Key.Length + (header.Value?.Length ?? 0L));

    public PendingRecord? NextOfKey { get; set; }

    /// <summary>Set while it waits for <see cref="NextOfKey"/>.</summary>
    public TaskCompletionSource<PendingRecord>? Followed { get; set; }

    /// <summary>Set if a call ahead of its turn has shown that no retry can succeed.</summary>
    public CallFailure? Rejection { get; set; }

    public bool HasFailed { get; set; }

    /// <summary>Whether it has given up its place among the concurrent calls.</summary>
    public bool IsSuspended { get; set; }

    /// <summary>The wait before its latest retry.</summary>
    public Task? Backoff { get; set; }

    /// <summary>What an exactly-once handler commits with it: the records that it sent, or its dead letter.</summary>
    public OutgoingRecord[] Output { get; set; } = [];

    /// <summary>The size of the output when the record was done.</summary>
    public long OutputBytes { get; set; }

    public bool IsDeadLetter { get; set; }

    public bool IsDone { get; set; }

    /// <summary>Whether its offset now names another record, after truncation or in a recreated topic.</summary>
    public bool IsTruncated { get; set; }

    public override string ToString() => $"{Raw.Partition} offset {Raw.Offset}";
}
