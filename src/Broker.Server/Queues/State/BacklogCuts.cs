namespace Broker.Server.Queues.State;

/// <summary>Selects the waiting records that a purge or a length limit removes. Not thread-safe.</summary>
internal sealed class BacklogCuts(DeliveryMachine machine, ReadySet ready, FailedRecords failures)
{
    // Every offset below it is finished or a pending dead letter.
    private long _givenUpEnd;

    /// <summary>The number of offsets from 0 on that are not waiting jobs.</summary>
    public long NotWaiting => Ledger.Start + Ledger.Finished + Ledger.Parked + Ledger.Held + machine.InFlight
        + machine.DeadLetters.Length + (machine.Index?.Gaps ?? 0);

    private ShareLedger Ledger => machine.Ledger;

    private bool DropsByPriority => machine.Config is { HasPriorities: true, DropsByPriority: true };

    /// <summary>Finishes the waiting records below an offset, and returns their number.</summary>
    /// <param name="unindexedGaps">How many of their offsets the index does not know to have no record.</param>
    public long Purge(long limit, long unindexedGaps = 0)
    {
        OffsetSet waiting = WaitingBelow(limit);

        // Indexing the few records that remain is cheaper than unlinking all others.
        long before = NotWaiting - GapsFrom(limit) + unindexedGaps;
        machine.ResetIndex();
        foreach (OffsetRun<bool> run in waiting.Within(0, limit))
            machine.Withdraw(run.First, run.End, RecordState.Finished);
        machine.ForgetDelays();
        long purged = Math.Max(0, NotWaiting - before);
        failures.CountWithdrawn(DeliveryEvent.Purged, purged);
        return purged;
    }

    /// <summary>Finishes the pending dead letters of a range without a copy, and returns their number.</summary>
    public long PurgeDeadLetters(long first, long end)
    {
        long before = machine.DeadLetters.Length;
        machine.FinishDeadLetters(first, end);
        long purged = before - machine.DeadLetters.Length;
        failures.CountWithdrawn(DeliveryEvent.Purged, purged);
        return purged;
    }

    /// <summary>Gives up the oldest waiting records, until at most so many wait among the indexed ones.</summary>
    /// <returns>Whether there were too many.</returns>
    public bool DropOldest(long maxWaiting, long limit)
    {
        long end = Math.Min(limit, machine.Index?.End ?? 0), excess = end - NotWaiting - maxWaiting;
        if (excess <= 0)
            return false;
        if (DropsByPriority)
            return DropHighest(excess, static _ => 1);

        // Dead letters that cannot be written would otherwise be walked again at each call.
        _givenUpEnd = Math.Max(_givenUpEnd, Ledger.Start);
        while (Ledger.At(_givenUpEnd) is { Value: { Status: RecordStatus.Finished } or { IsDeadLetter: true } } run)
            _givenUpEnd = run.End;
        for (long at = _givenUpEnd, stop; excess > 0 && at < end; at = Math.Max(stop, Ledger.Start))
        {
            (_, stop, RecordState state) = Ledger.At(at);
            if (machine.Locks.Runs.TryFind(at, out OffsetRun<RecordLock> locked))
                stop = locked.First == at ? locked.End : Math.Min(stop, locked.First);
            if (state.Status != RecordStatus.Available || (locked.Length > 0 && locked.First == at))
                continue;
            stop = machine.Index!.FindGap(at, Math.Min(Math.Min(stop, end), at + excess));
            excess -= stop - at;
            if (stop == at)
                machine.Skip(at, ++stop);
            else
                machine.Withdraw(at, stop, new(RecordStatus.Dropped, state.Deliveries));
        }

        // The timers of dropped records would otherwise stay until they are due.
        if (ready.Timers > (2 * (maxWaiting + machine.InFlight)) + 64)
            machine.ForgetDelays();
        return true;
    }

    /// <summary>The size of the indexed waiting records' values; 0 unless the queue limits it.</summary>
    public long WaitingBytes()
    {
        if (machine.Index is not { Sizes: { } sizes, End: var end })
            return 0;
        long bytes = 0;
        foreach (OffsetRun<bool> run in WaitingBelow(end).Within(0, end))
            bytes += sizes.Sum(run.First, run.End);
        return bytes;
    }

    /// <summary>Like <see cref="DropOldest"/>, for a limit on <see cref="WaitingBytes"/>.</summary>
    public bool DropOldestBytes(long maxBytes)
    {
        long excess = WaitingBytes() - maxBytes, records = 0;
        if (excess <= 0 || machine.Index is not { Sizes: { } sizes, End: var end } index)
            return false;
        if (DropsByPriority)
            return DropHighest(excess, offset => sizes.Sum(offset, offset + 1));
        foreach (OffsetRun<bool> run in WaitingBelow(end).Within(0, end))
        {
            for (long at = run.First; at < run.End && excess > 0; at++)
                (excess, records) = (excess - sizes.Sum(at, at + 1), records + index.FindGap(at, at + 1) - at);
        }

        return DropOldest(end - NotWaiting - records, end);
    }

    /// <summary>Gives up waiting records in the order of delivery, until their weights add up to the excess.</summary>
    private bool DropHighest(long excess, Func<long, long> weightOf)
    {
        BacklogIndex index = machine.Index!;
        for (int priority = index.MaxPriority; priority >= 0; priority--)
        {
            for (long at = Ledger.Start; excess > 0 && index.MayHave(priority);)
            {
                (at, long end, _) = index.FindUnblocked(at, index.End, priority, includesGroups: true);
                if (!ready.Runs.TryFind(at, out OffsetRun<bool> run) || (at = run.First) >= index.End)
                    break;
                if (at >= end)
                    continue;
                excess -= weightOf(at);
                machine.Withdraw(at, at + 1, new(RecordStatus.Dropped, Ledger.At(at).Value.Deliveries));
            }
        }

        return true;
    }

    /// <summary>The indexed markers and aborted records that a purge up to this offset leaves.</summary>
    private long GapsFrom(long first)
    {
        if (machine.Index is not { Gaps: > 0 } index || first >= index.End)
            return 0;
        long gaps = 0;
        foreach (OffsetRun<bool> run in WaitingBelow(index.End).Within(first, index.End))
        {
            for (long at = index.FindGap(run.First, run.End); at < run.End; at = index.FindGap(at + 1, run.End))
                gaps++;
        }

        return gaps;
    }

    private OffsetSet WaitingBelow(long limit)
    {
        OffsetSet waiting = Ledger.FinishedOffsets.Complement();
        waiting.Remove(0, Ledger.Start);
        waiting.Remove(limit, long.MaxValue);
        foreach (OffsetRun<RecordLock> run in machine.Locks.Runs)
            waiting.Remove(run.First, run.End);
        foreach (OffsetRun<RecordState> run in Ledger.Runs)
            waiting.Remove(run.First, run.Value.Status == RecordStatus.Available ? run.First : run.End);
        return waiting;
    }
}
