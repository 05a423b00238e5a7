namespace Broker.Server.Queues.State;

/// <summary>Carries locks and possible repeats from one leader to the next. Not thread-safe.</summary>
internal sealed class LockSuccession(ShareLedger ledger, LockTable locks, ReadySet ready, RepeatMarks repeats)
{
    /// <summary>Null if there are too many locks.</summary>
    public LockTransfer? Prepare(long uptime) => LockTransfer.Of(locks, repeats.Possible, uptime);

    /// <param name="logEnd">No earlier leader can have sent a record from here on.</param>
    public void TakeOver(long logEnd)
    {
        foreach (OffsetRun<bool> run in (ledger.Transfer?.Repeats ?? ledger.Sent).Within(ledger.Start, logEnd))
            repeats.Possible.Set(run.First, run.End, true);
        if (ledger.Transfer is not { } transfer)
            return;

        foreach (OffsetRun<RecordLock> run in transfer.Locks.Within(ledger.Start, logEnd))
            locks.Add(run.First, run.End, run.Value);
        ledger.Transfer = null;
        ready.Rebuild();
    }

    /// <summary>Keeps the transferred locks that a session lists, and ends its other transferred ones.</summary>
    public void Claim(string member, IEnumerable<Acknowledgement> held)
    {
        foreach (Acknowledgement each in held)
        {
            foreach (OffsetRun<RecordLock> run in locks.Runs.Within(each.First, each.Last + 1))
            {
                if (run.Value.Member != member || run.Value.Kind != LockKind.Unclaimed)
                    continue;
                locks.Remove(run);
                locks.Add(run.First, run.End, run.Value with { Kind = LockKind.Session, Expiry = long.MaxValue });
            }
        }

        foreach (OffsetRun<RecordLock> run in locks.Runs)
        {
            if (run.Value.Member == member && run.Value.Kind == LockKind.Unclaimed)
                Lapse(run);
        }
    }

    /// <summary>
    /// Returns the listed records that a member with timed locks holds, and ends its other locks: their delivery was
    /// lost with the previous leader or connection.
    /// </summary>
    public RangeMap<bool> Keep(string member, RangeMap<bool> listed)
    {
        RangeMap<bool> kept = new();
        if (locks.HeldBy(member) == 0)
            return kept;
        foreach (OffsetRun<RecordLock> run in locks.Runs)
        {
            if (run.Value.Member != member)
                continue;
            long next = run.First;
            foreach (OffsetRun<bool> held in listed.Within(run.First, run.End))
            {
                if (next < held.First)
                    Lapse(new(next, held.First, run.Value));
                kept.Set(held.First, next = held.End, true);
            }

            if (next < run.End)
                Lapse(new(next, run.End, run.Value));
        }

        return kept;
    }

    /// <summary>Ends a lock through no fault of its consumer, which may or may not have seen the records.</summary>
    public void Lapse(in OffsetRun<RecordLock> run)
    {
        locks.Remove(run);
        ready.Add(run.First, run.End);
        repeats.Possible.Set(run.First, run.End, true);
    }
}
