using Broker.Model;
using Broker.Protocol.Records;

namespace Broker.Server.Partitions;

/// <summary>The result of producing a batch.</summary>
internal readonly record struct ProduceOutcome(PartitionFault Fault)
{
    /// <summary>The offset of its first record; of the original if the batch is a duplicate. -1 with a fault.</summary>
    public Offset BaseOffset { get; init; } = new(-1);

    /// <summary>Unix milliseconds if the topic uses LogAppendTime; otherwise -1.</summary>
    public long LogAppendTime { get; init; } = -1;

    public Offset LogStart { get; init; } = new(-1);

    /// <summary>An optional error message for the client.</summary>
    public string? Message { get; init; }

    /// <summary>Which limit a <see cref="PartitionFault.BacklogFull"/> has reached.</summary>
    public RefusalReason? Reason { get; init; }

    /// <summary>The sequence is out of order only because the partition has no state for the producer.</summary>
    public bool IsProducerUnknown { get; init; }

    /// <summary>The index of the invalid record within the batch; -1 if the fault concerns the whole batch.</summary>
    public int BadRecord { get; init; } = -1;

    /// <summary>All rejected records, starting with <see cref="BadRecord"/>. Null if there is no such list.</summary>
    public IReadOnlyList<RecordError>? RecordErrors { get; init; }
}
