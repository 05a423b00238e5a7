using Broker.Model;

namespace Broker.Server.Queues.State;

/// <summary>Keeps the acknowledgements of open transactions, and applies them at the marker. Not thread-safe.</summary>
/// <param name="finished">Receives the first offset and the end of the records that a marker has finished.</param>
internal sealed class TransactionHolds(
    ShareLedger ledger, LockTable locks, ReadySet ready, RetryPolicy retries, FailedRecords failures,
    DeliveryCounts counts, Action<long, long> finished)
{
    private readonly Dictionary<ProducerId, long> _since = [];

    /// <summary>The uptime of the oldest open transaction's first hold; 0 if it is from an earlier leader.</summary>
    public long? Oldest => ledger.Holds.Keys.Min(producer => (long?)_since.GetValueOrDefault(producer));

    /// <summary>Replaces the locks of a valid acknowledgement with holds.</summary>
    public void Add(ProducerId producer, in Acknowledgement outcome, RangeMap<Hold> added, long now, long uptime)
    {
        _since.TryAdd(producer, uptime);
        foreach (OffsetRun<RecordLock> run in locks.Runs.Within(outcome.First, outcome.Last + 1))
        {
            RecordState released = retries.AfterFailure(run.Value, backsOff: true, now);
            RecordState committed = outcome.Type switch
            {
                AcknowledgeType.Accept => RecordState.Finished,
                AcknowledgeType.Reject => new RecordState(RecordStatus.Rejected, run.Value.Deliveries),
                _ => released,
            };
            var hold = new Hold(committed, released, retries.Discards);
            locks.Remove(run);
            ledger.AddHold(producer, run.First, run.End, hold);
            added.Set(run.First, run.End, hold);
        }
    }

    /// <summary>Ends the holds of a producer that has some. Returns whether any record remains unfinished.</summary>
    /// <param name="changes">Receives the changes that must be replicated.</param>
    public bool End(ProducerId producer, bool isCommit, RangeMap<RecordState> changes)
    {
        RangeMap<Hold> holds = ledger.Holds[producer];
        bool remains = false;
        foreach (OffsetRun<Hold> run in holds.Within(ledger.Start, long.MaxValue))
        {
            (RecordState outcome, RecordState stored) = (run.Value.Outcome(isCommit), run.Value.Stored(isCommit));
            remains |= stored != RecordState.Finished;
            if (outcome == RecordState.Finished)
                counts.Add(DeliveryEvent.Accepted, run.Length);
            else if (!outcome.IsDeadLetter)
                ready.Add(run.First, run.End, outcome.NotBefore);
            else
                failures.Add(run.First, run.End, outcome.Status, stored);

            // The marker implies this change. Writing it too makes the copy wait until the marker is committed.
            if (stored.IsDeadLetter)
                changes.Set(run.First, run.End, stored);
        }

        _since.Remove(producer);
        ledger.EndTransaction(producer, isCommit);
        foreach (OffsetRun<Hold> run in holds)
        {
            if (run.Value.Stored(isCommit) == RecordState.Finished)
                finished(run.First, run.End);
        }

        return remains;
    }
}
