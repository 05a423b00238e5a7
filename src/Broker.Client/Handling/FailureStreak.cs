namespace Broker.Client.Handling;

/// <summary>Consecutive failed calls. Those of a single record are no evidence of an outage.</summary>
internal readonly record struct FailureStreak(long Calls, RecordPosition Last, bool HasSeveralRecords)
{
    public FailureStreak With(RecordPosition record) =>
        new(Calls + 1, record, HasSeveralRecords || (Calls > 0 && record != Last));

    public bool Reaches(int threshold) => Calls >= threshold && (HasSeveralRecords || threshold == 1);
}
