using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Reads batches from the tail cache, a read-ahead or the files, in that order. Tracks the consumers, which are the
/// readers with a <see cref="LogSlices.Budget"/>, and plans a read-ahead for those that lag. Thread-safe.
/// </summary>
internal sealed class ConsumerReads(LogReader reader, LogState state, CacheTrim trim, LogResources resources)
{
    public ReadOutcome Read(Offset from, Offset limit, long maxBytes, bool atLeastOne, bool memoryOnly, LogSlices into)
    {
        if (into.Budget is null)
            return reader.Read(ReadRequest.Batches(from, limit, maxBytes, atLeastOne, memoryOnly), into);

        // This also refuses an offset that was deleted after it was read ahead.
        var request = ReadRequest.Batches(from, limit, maxBytes, atLeastOne, memoryOnly: true);
        ReadOutcome outcome = reader.Read(request, into);
        if (outcome is ReadOutcome.NotInMemory && TryTakeReadAhead(request, memoryOnly, into))
        {
            outcome = ReadOutcome.Ok;
        }
        else if (outcome is ReadOutcome.NotInMemory && !memoryOnly)
        {
            trim.DropConsumed();
            outcome = reader.Read(ReadRequest.Batches(from, limit, maxBytes, atLeastOne, memoryOnly: false), into);
        }

        if (outcome is ReadOutcome.Ok && into.Entries > 0)
            into.ReadAhead = PlanNext(from, into.NextOffset, limit, maxBytes);
        return outcome;
    }

    public bool TryReadAhead(in ReadAheadPlan plan, LogSlices into)
    {
        if (!IsCurrent(plan))
            return false;
        trim.DropConsumed();
        try
        {
            var request = ReadRequest.Batches(plan.From, plan.Limit, plan.MaxBytes, true, memoryOnly: false);
            return reader.Read(request, into) is ReadOutcome.Ok && into is { Entries: > 0, IsThrottled: false };
        }
        catch (StorageException)
        {
            // The consumer's own read reports the error.
            return false;
        }
    }

    private bool TryTakeReadAhead(ReadRequest request, bool memoryOnly, LogSlices into)
    {
        if (resources.ReadAhead.Take(this, request.NextOffset, onlyIfDone: memoryOnly) is not { } ahead)
            return false;
        try
        {
            return ahead.Plan.MaxBytes == request.MaxBytes && (ahead.IsDone || ahead.Run()) && IsCurrent(ahead.Plan)
                && ahead.TryMoveTo(into, request.Limit, request.AtLeastOne);
        }
        finally
        {
            ahead.Discard();
        }
    }

    private ReadAhead? PlanNext(Offset from, Offset next, Offset limit, long maxBytes)
    {
        ReadAheadPlan plan;
        lock (state.Gate)
        {
            bool isSequential = trim.Consumers.Record(from, next, maxBytes);
            if (!isSequential || next >= limit || (state.Tail.Count > 0 && state.Tail[0].Offset <= next))
                return null;
            plan = new(next, limit, maxBytes, state.Segments, state.Truncations, resources.Time.GetTimestamp());
        }

        resources.ReadAhead.Expire(resources.Time);
        return resources.ReadAhead.TryAdd(this, plan);
    }

    private bool IsCurrent(in ReadAheadPlan plan)
    {
        lock (state.Gate)
            return !state.IsClosed && state.Segments == plan.Segments && state.Truncations == plan.Truncations;
    }
}
