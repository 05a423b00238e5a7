namespace Broker.Simulation.Invariants.Clients;

/// <summary>
/// Checks what the clients of a share group observe: every record is accepted or dead-lettered, none returns once it
/// is finished, none is locked twice under one leader, and none arrives early. A record that is accepted in a
/// transaction has exactly one result, and any other has none. A record of an ordered group is delivered only after
/// the earlier ones are finished. Times are Unix milliseconds.
/// </summary>
internal sealed class QueueLedger(Action<string> report)
{
    public const int LockMs = 400;
    public const int BackoffMs = 60;

    private readonly List<History> _records = [];

    private readonly Dictionary<int, List<QueueDelivery>> _groups = [];

    // IsCommitted is null after a commit with an unknown outcome.
    private readonly List<(int Record, bool? IsCommitted)> _results = [];

    public int Accepted => _records.Count(record => record.FinishedBy == QueueOutcome.Accept);

    public int DeadLettered { get; private set; }

    public int Results { get; private set; }

    public int AbortedResults => _results.Count - Results;

    /// <summary>Returns the id of a record that is about to be sent, exactly once.</summary>
    /// <param name="group">Its ordered group, which has records in only one partition.</param>
    public int Add(long due, int? group = null)
    {
        _records.Add(new History { Due = due, Group = group });
        return _records.Count - 1;
    }

    public void Produced(int id) => _records[id].IsStored = true;

    public void Delivered(QueueDelivery delivery)
    {
        History record = _records[delivery.Id];
        record.IsStored = true;
        if (delivery.Requested > record.FinishedAt)
            report($"{delivery} returned after a confirmed {record.FinishedBy}");
        if (delivery.Received < record.Due)
            report($"{delivery} arrived early: it is due at {record.Due}");
        if (delivery.Requested > record.ReleasedAt && delivery.Received < record.BackoffEnd)
            report($"{delivery} arrived early: its backoff ends at {record.BackoffEnd}");
        if (record.Group is not { } group)
            return;

        record.Offset = delivery.Offset;
        _groups.TryAdd(group, []);
        _groups[group].Add(delivery);
        CheckOrder(record, delivery.Requested);
    }

    /// <summary>The consumer's session lasted until <paramref name="until"/> without an acknowledgement.</summary>
    public void Held(QueueDelivery delivery, long until)
    {
        if (delivery.LeaderEpoch is null)
            return;

        until = Math.Min(until, delivery.Requested + LockMs);
        foreach ((QueueDelivery other, long otherUntil) in _records[delivery.Id].Locks)
        {
            if (other.LeaderEpoch == delivery.LeaderEpoch && delivery.Received < otherUntil && other.Received < until)
                report($"{delivery} was locked twice: see {other}");
        }

        _records[delivery.Id].Locks.Add((delivery, until));
    }

    /// <param name="confirmed">Null if the acknowledgement may or may not have taken effect.</param>
    public void Acknowledged(int id, QueueOutcome outcome, long sent, long? confirmed)
    {
        History record = _records[id];
        record.MayBeAccepted |= outcome == QueueOutcome.Accept;
        if (confirmed is not { } at)
            return;

        CheckOrder(record, sent);
        if (outcome == QueueOutcome.Release)
            (record.ReleasedAt, record.BackoffEnd) = (at, sent + BackoffMs);
        else if (record.FinishedBy is { } earlier)
            report($"record {id} was finished twice: {earlier}, then {outcome}");
        else
            (record.FinishedBy, record.FinishedAt) = (outcome, at);
    }

    /// <summary>Returns the id of a result that a transaction is about to write for a record.</summary>
    public long AddResult(int id)
    {
        _results.Add((id, false));
        return _results.Count - 1;
    }

    public void Committing(IEnumerable<long> results, bool isConfirmed)
    {
        foreach (long result in results)
            _results[(int)result] = (_results[(int)result].Record, isConfirmed ? true : null);
    }

    /// <summary>All results that a read_committed consumer sees. Call it before <see cref="Drained"/>.</summary>
    public void Published(IReadOnlyList<long> visible)
    {
        Results = visible.Count;
        _records.ForEach(record => record.HasResult = false);
        foreach ((int id, bool? isCommitted) in visible.Select(result => _results[(int)result]))
        {
            History record = _records[id];
            if (isCommitted == false)
                report($"record {id} has a result from an aborted transaction");
            if (record.HasResult || (isCommitted is null && record.FinishedBy is not null))
                report($"record {id} has a result, and was also finished by another delivery");
            record.HasResult = record.MayBeAccepted = true;
        }

        foreach ((int id, _) in _results.Where(each => each.IsCommitted == true && !_records[each.Record].HasResult))
            report($"record {id} was accepted in a committed transaction, and its result is missing");
    }

    /// <summary>The broker reports no backlog. Expired records are dead letters too.</summary>
    public void Drained(IReadOnlySet<int> deadLetters)
    {
        DeadLettered = deadLetters.Count;
        foreach ((int id, History record) in _records.Index())
        {
            bool mustBeDead = record.FinishedBy == QueueOutcome.Reject || (record.IsStored && !record.MayBeAccepted);
            if (mustBeDead && !deadLetters.Contains(id))
                report($"record {id} is lost: it was neither accepted nor dead-lettered");
            if ((record.FinishedBy == QueueOutcome.Accept || record.HasResult) && deadLetters.Contains(id))
                report($"record {id} was dead-lettered despite a confirmed Accept");
        }
    }

    /// <summary>The record was provably unfinished at that time.</summary>
    private void CheckOrder(History record, long time)
    {
        if (record.Group is { } group
            && _groups[group].Find(other => other.Offset > record.Offset && other.Received < time) is { } later)
        {
            report($"{later} is out of order: offset {record.Offset} of its group was unfinished at {time}");
        }
    }

    private sealed class History
    {
        public int? Group { get; init; }

        public long Offset { get; set; }

        public long Due { get; init; }

        public bool IsStored { get; set; }

        public bool MayBeAccepted { get; set; }

        public bool HasResult { get; set; }

        public QueueOutcome? FinishedBy { get; set; }

        public long? FinishedAt { get; set; }

        public long? ReleasedAt { get; set; }

        public long BackoffEnd { get; set; }

        public List<(QueueDelivery Delivery, long Until)> Locks { get; } = [];
    }
}

/// <summary>A record that was acquired between <paramref name="Requested"/> and <paramref name="Received"/>.</summary>
/// <param name="LeaderEpoch">Null if the broker's epoch changed during the fetch.</param>
internal sealed record QueueDelivery(int Id, long Offset, int? LeaderEpoch, long Requested, long Received);

/// <summary>The values are the protocol's acknowledge types.</summary>
internal enum QueueOutcome
{
    Accept = 1,
    Release = 2,
    Reject = 3,
}
