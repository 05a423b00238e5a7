using Broker.Model;

namespace Broker.Storage;

/// <content>The owner's operations, which change the log in memory. The disk loop writes the changes.</content>
internal sealed partial class PartitionLog
{
    /// <summary>OWNER. The first entry in the log.</summary>
    public LogIndex FirstIndex => Locked(static state => state.FirstIndex);

    /// <summary>OWNER. The entry before the first: its term is still known.</summary>
    public LogIndex PreviousIndex => FirstIndex - 1;

    public Term PreviousTerm => Locked(static state => state.Epochs.Before);

    public LogIndex LastIndex => Locked(static state => state.LastIndex);

    public Term LastTerm => Locked(static state => state.LastTerm);

    /// <summary>Any thread. The offset that the next data entry takes.</summary>
    public Offset NextOffset => Locked(static state => state.NextOffset);

    /// <summary>Any thread. Nothing below this offset is served from this log.</summary>
    public Offset LogStartOffset => Locked(static state => Offset.Max(state.LogStartOffset, state.FirstOffset));

    /// <summary>OWNER. The offset of the first entry in the log. The log start offset may be higher.</summary>
    public Offset FirstOffset => Locked(static state => state.FirstOffset);

    public LogIndex LogStartIndex => Locked(static state => LogIndex.Max(state.LogStartIndex, state.FirstIndex));

    /// <summary>Any thread. The last index that the disk loop has reported as flushed.</summary>
    public LogIndex FlushedIndex => Locked(static state => state.Flushed);

    /// <summary>Any thread. The last compacted index. Entries up to it cannot be sent to a follower.</summary>
    public LogIndex CleanedIndex => Locked(static state => state.Cleaned);

    /// <summary>Any thread. The last index that is written to the files, flushed or not.</summary>
    public LogIndex WrittenIndex => Locked(static state => state.Written);

    /// <summary>OWNER. This replica's tag and flushed index, for the header of a new entry.</summary>
    public WriterMark Mark => new(_writerTag, FlushedIndex);

    /// <summary>
    /// OWNER. The number of truncations. A caller that plans a read for later passes it to <see cref="ReadFrames"/>,
    /// which fails if the log was truncated meanwhile.
    /// </summary>
    public int Truncations => Locked(static state => state.Truncations);

    /// <summary>Any thread. The term of an entry, or of the one before the first; null beyond.</summary>
    public Term? TermOf(LogIndex index)
    {
        lock (_state.Gate)
            return _state.TermOf(index);
    }

    /// <summary>Any thread. Whether the tail cache has this entry, and so all later ones.</summary>
    public bool IsInMemory(LogIndex index)
    {
        lock (_state.Gate)
            return _state.Tail.Contains(index);
    }

    /// <summary>Any thread. The term in which an offset was written.</summary>
    public Term TermOf(Offset offset)
    {
        lock (_state.Gate)
            return _state.Epochs.TermOf(offset);
    }

    /// <summary>OWNER. The first entry with the same term as this one; at least <see cref="FirstIndex"/>.</summary>
    public LogIndex FirstIndexOfTermAt(LogIndex index)
    {
        lock (_state.Gate)
            return _state.Epochs.FirstIndexOfTermAt(index, _state.FirstIndex);
    }

    /// <summary>
    /// OWNER. The last entry at or below <paramref name="at"/> with a term of at most <paramref name="term"/>; the one
    /// before the first if there is none.
    /// </summary>
    public LogIndex LastIndexAtOrBelowTerm(Term term, LogIndex at)
    {
        lock (_state.Gate)
        {
            at = LogIndex.Min(at, _state.LastIndex);
            return _state.Epochs.LastIndexAtOrBelowTerm(term, at, _state.FirstIndex);
        }
    }

    /// <summary>
    /// Any thread. The end of a term as OffsetForLeaderEpoch defines it: the greatest term at or below the requested
    /// one, and the offset at which the next term starts, or the log end offset. Null if the requested term is above
    /// all terms in the log.
    /// </summary>
    public (Term Term, Offset End)? EndOffsetForTerm(Term term)
    {
        lock (_state.Gate)
            return _state.Epochs.EndOffsetFor(term, _state.NextOffset);
    }

    /// <summary>
    /// OWNER. The last entry of the longest run from <paramref name="from"/> to at most <paramref name="last"/> that
    /// fits in <paramref name="maxBytes"/>; at least one entry. Outside the tail cache it uses the sparse index, so the
    /// run may be shorter than possible, and the bytes overestimated.
    /// </summary>
    public LogIndex LastIndexWithin(LogIndex from, LogIndex last, long maxBytes, out long bytes)
    {
        lock (_state.Gate)
        {
            last = LogIndex.Min(last, _state.LastIndex);
            return _state.Tail.Contains(from)
                ? _state.Tail.LastIndexWithin(from, last, maxBytes, out bytes)
                : _state.LastIndexInFiles(from, last, maxBytes, out bytes);
        }
    }

    /// <summary>
    /// OWNER. The nearest entry at or before the one with this offset that is known without I/O. All earlier entries
    /// end at or below the offset.
    /// </summary>
    public LogIndex FloorOf(Offset offset)
    {
        lock (_state.Gate)
        {
            if (_state.SegmentOf(offset) is not { } segment)
                return _state.FirstIndex;
            int floor = segment.Index?.FloorByOffset(offset) ?? -1;
            return floor >= 0 ? segment.Index![floor].Index : segment.FirstIndex;
        }
    }

    /// <summary>
    /// Any thread. Whether a checkpoint matches this log. It covers only committed entries, so it may be ahead of a log
    /// that has installed a snapshot or lost its tail in a power loss.
    /// </summary>
    public bool Fits(LogCheckpoint checkpoint) =>
        checkpoint.Index > LastIndex || TermOf(checkpoint.Index) == checkpoint.Term;

    /// <summary>OWNER. Appends the entry with the next index. The log retains its buffer.</summary>
    public void Append(in LogEntry entry)
    {
        TailCacheBudget budget = _resources.TailCache;
        lock (_state.Gate)
        {
            _state.Append(entry, budget.NextStamp(_state.Tail.CostOf(entry)));
            _trim.IsFollower = entry.Mark.Writer != _writerTag;
            _state.DropFromTail(_trim.IsStandby ? budget.StandbyHorizon : budget.Horizon);
        }

        if (budget.IsExceeded)
            budget.Sweep();
    }

    /// <summary>
    /// OWNER. Removes the entries from <paramref name="index"/> on. All callers see this at once. The next disk round
    /// truncates the files before it writes anything.
    /// </summary>
    /// <param name="index">The first entry to remove.</param>
    /// <param name="nextOffset">
    /// That entry's offset, which its replacement will have too. The caller takes it from the leader's entries, so that
    /// the truncated part need not be in memory.
    /// </param>
    public void TruncateFrom(LogIndex index, Offset nextOffset)
    {
        lock (_state.Gate)
            _state.TruncateFrom(index, nextOffset);
    }

    /// <summary>
    /// OWNER. Applies a committed log-start entry: earlier records are no longer served, and whole segments below it
    /// may be deleted. The log start never moves back.
    /// </summary>
    /// <param name="index">The first entry that must be kept.</param>
    /// <param name="offset">
    /// The first offset that is served. It may be inside a batch, and after the first kept entry.
    /// </param>
    public void SetLogStart(LogIndex index, Offset offset)
    {
        lock (_state.Gate)
        {
            _state.LogStartIndex = LogIndex.Max(_state.LogStartIndex, index);
            _state.LogStartOffset = Offset.Max(_state.LogStartOffset, offset);
        }

        _resources.Journal.RecordLogStart(Group, index, offset);
        _hasNewStart = true;
    }

    private T Locked<T>(Func<LogState, T> read)
    {
        lock (_state.Gate)
            return read(_state);
    }
}
