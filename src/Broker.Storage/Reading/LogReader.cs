using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Reads a log from any thread: from the tail cache if possible, otherwise from the files, with one read into one
/// pooled buffer. Every frame from a file is verified. A read that races with a truncation or deletion sees frames out
/// of sequence and retries, so it returns the current entries or reports that they are gone.
/// </summary>
internal sealed class LogReader(LogFiles files, LogState state, Action<LogDamage> damaged)
{
    /// <summary>A read from files takes at least this much, unless the segment ends before.</summary>
    private const int SmallestPiece = 4 << 10;

    private const int LargestPiece = 4 << 20;

    public ReadOutcome Read(ReadRequest request, LogSlices into)
    {
        into.Clear();
        return Continue(request, into);
    }

    /// <summary>Adds the rest of a read to what it has returned so far.</summary>
    public ReadOutcome Continue(ReadRequest request, LogSlices into)
    {
        while (true)
        {
            Plan plan;
            lock (state.Gate)
            {
                if (TryFinishFromMemory(request, into) is { } outcome)
                    return outcome;
                if (request.MemoryOnly)
                    return ReadOutcome.NotInMemory;

                // Its unwritten entries are gone, and its file names may belong to a successor.
                if (state.IsClosed)
                    return into.Entries > 0 ? ReadOutcome.Ok : ReadOutcome.Closed;
                plan = PlanPiece(request, into);
            }

            if (!plan.NeedsIndex && plan.End <= plan.Start.Position)
                return ReadOutcome.Ok;
            bool isRead = plan.NeedsIndex
                ? TryLoadIndex(plan.Segment, out string problem)
                : TryReadPiece(request, into, plan, out problem);
            if (!isRead && IsDamage(plan))
                return Report(request, into, plan, problem);
        }
    }

    /// <summary>Under the gate. Null if the read has to continue before the tail cache.</summary>
    public ReadOutcome? TryFinishFromMemory(ReadRequest request, LogSlices into) =>
        Refuse(request, into)
        ?? (request.IsDone(into, state) || TryTakeFromTail(request, into) ? ReadOutcome.Ok : null);

    /// <summary>Under the gate. False if the index shows that the batch at an offset is too large to add.</summary>
    public bool HasMoreWithin(Offset offset, long bytes)
    {
        if (state.SegmentOf(offset) is not { Index: { } index } segment)
            return true;
        int floor = index.FloorByOffset(offset);
        long start = floor >= 0 ? index[floor].Position : segment.Beginning.Position;
        long end = floor + 1 < index.Count ? index[floor + 1].Position : segment.Length;
        return end - start <= bytes + SegmentIndex.Spacing;
    }

    private ReadOutcome? Refuse(ReadRequest request, LogSlices into)
    {
        if (request.Truncations is { } seen && seen != state.Truncations)
        {
            into.Clear();
            return ReadOutcome.Truncated;
        }

        bool isBelow = request.IsByOffset
            ? request.NextOffset < Offset.Max(state.LogStartOffset, state.FirstOffset)
            : request.NextIndex < state.FirstIndex || (!request.TakesCleaned && request.NextIndex <= state.Cleaned);
        bool isAbove = request.IsByOffset
            ? request.NextOffset > state.NextOffset
            : request.NextIndex > state.LastIndex + 1;
        if (into.Entries > 0)
            return isBelow || isAbove ? ReadOutcome.Ok : null;
        return isBelow ? ReadOutcome.BelowStart : isAbove ? ReadOutcome.AboveEnd : null;
    }

    private bool TryTakeFromTail(ReadRequest request, LogSlices into)
    {
        LogTail tail = state.Tail;
        int at = request.PlaceIn(tail);
        if (at < 0)
            return false;
        while (at < tail.Count && request.TryTake(tail[at], into))
            at++;
        return true;
    }

    /// <summary>Which bytes of which file to read next. No bytes if nothing more fits.</summary>
    private Plan PlanPiece(ReadRequest request, LogSlices into)
    {
        Segment segment = (request.IsByOffset
            ? state.SegmentOf(request.NextOffset)
            : state.SegmentOf(request.NextIndex))!;
        if (segment.Index is not { } index)
            return new Plan(segment, segment.Beginning, 0, default, state.Truncations);
        IndexRecord start = StartIn(request, segment, index);
        long left = request.MaxBytes - into.Bytes;
        long want = start.Position + Math.Max(left + EntryFrame.HeaderSize, SmallestPiece);
        long end = segment.Length;
        if (want < end)
        {
            // End at the last indexed frame boundary that fits, or else at the first one after the start.
            int floor = index.FloorByPosition(want);
            if (index[floor].Position <= start.Position)
                floor++;
            end = floor < index.Count ? index[floor].Position : end;
        }

        // Stop after the last requested entry: each entry that is returned keeps the whole piece in memory.
        if (!request.IsByOffset && index.FloorByIndex(request.LastIndex) + 1 is var after && after < index.Count)
            end = Math.Min(end, index[after].Position);

        if (into.Entries > 0 && end - start.Position > left + SegmentIndex.Spacing)
            end = start.Position;
        return new Plan(segment, start, end, state.Written, state.Truncations);
    }

    /// <summary>The nearest known frame at or before the requested one: from a read hint or the sparse index.</summary>
    private IndexRecord StartIn(ReadRequest request, Segment segment, SegmentIndex index)
    {
        int floor =
            request.IsByOffset ? index.FloorByOffset(request.NextOffset) : index.FloorByIndex(request.NextIndex);
        IndexRecord start = floor >= 0 ? index[floor] : segment.Beginning;
        IndexRecord? hint = request.IsByOffset
            ? state.Hints.Find(segment, request.NextOffset)
            : state.Hints.Find(segment, request.NextIndex);
        return hint is { } known && known.Position > start.Position ? known : start;
    }

    private bool TryLoadIndex(Segment segment, out string problem)
    {
        try
        {
            files.TryLoadIndex(segment, state);
            problem = "";
            return true;
        }
        catch (StorageException error) when (error is not FlushFailedException)
        {
            problem = error.Message;
            return false;
        }
    }

    /// <summary>Reads and verifies a piece. False if a frame is invalid or the read fails.</summary>
    private bool TryReadPiece(ReadRequest request, LogSlices into, in Plan plan, out string problem)
    {
        try
        {
            using FileLease lease = files.Lease(plan.Segment.Path);
            int piece = (int)Math.Min(plan.End - plan.Start.Position, LargestPiece);
            using var cursor = new FrameCursor(lease.File, plan.Start, plan.End, piece);
            bool more = true;
            while (more && cursor.NextIndex <= plan.Written && cursor.TryStep())
                more = request.IsBefore(cursor.Entry) || request.TryTake(cursor.Entry, into);
            problem = cursor.Problem;
            if (more && problem.Length == 0)
                Remember(plan, cursor.Here);
            return problem.Length == 0;
        }
        catch (StorageException error)
        {
            problem = error.Message;
            return false;
        }
    }

    private void Remember(in Plan plan, in IndexRecord end)
    {
        lock (state.Gate)
        {
            if (state.Truncations == plan.Truncations)
                state.Hints.Add(plan.Segment, end);
        }
    }

    /// <summary>False if the segment was truncated, compacted or deleted during the read, which then retries.</summary>
    private bool IsDamage(in Plan plan)
    {
        lock (state.Gate)
            return state.Truncations == plan.Truncations && state.Segments.Contains(plan.Segment);
    }

    private ReadOutcome Report(ReadRequest request, LogSlices into, in Plan plan, string problem)
    {
        LogIndex at = request.IsByOffset ? LogIndex.Max(into.LastIndex + 1, plan.Start.Index) : request.NextIndex;
        damaged(new LogDamage(at, plan.Segment.Path, plan.Start.Position, problem));
        return into.Entries > 0 ? ReadOutcome.Ok : ReadOutcome.Damaged;
    }

    /// <param name="Written">Frames beyond this index do not count: they may have been truncated.</param>
    private readonly record struct Plan(
        Segment Segment, IndexRecord Start, long End, LogIndex Written, int Truncations)
    {
        /// <summary>As of the planning: another thread may have loaded or unloaded the index since.</summary>
        public bool NeedsIndex => End == 0;
    }
}
