using Broker.Model;

namespace Broker.Client.Hosting.Processing;

/// <summary>Consecutive failed calls. Those of a single record are no evidence of an outage.</summary>
internal readonly record struct FailureStreak(long Calls, RecordId Last, bool HasSeveralRecords)
{
    public FailureStreak With(RecordId record) =>
        new(Calls + 1, record, HasSeveralRecords || (Calls > 0 && record != Last));

    public bool Reaches(int threshold) => Calls >= threshold && (HasSeveralRecords || threshold == 1);
}

/// <summary>Identifies a record across its attempts and deliveries.</summary>
internal readonly record struct RecordId(TopicPartition Partition, Offset Offset);
