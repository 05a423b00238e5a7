using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// The owner's access to a group's log. Every append and truncation passes through here, which keeps the state machine,
/// the high watermark, the log start and the memory budgets in step. OWNER only, unless noted.
/// </summary>
internal sealed class GroupLog(PartitionLog log, IReplicaStateMachine machine, GroupContext context)
{
    private readonly CommitMarks _marks = new();
    private readonly ReceivedBytes _received = new(context.Memory);
    private readonly ReceivedBytes _proposed = new(context.Unwritten);
    private long _highWatermark;
    private long _ownIndex;
    private volatile bool _isDue;
    private bool _hasPending;
    private List<(LogIndex Entry, Action<Offset, Offset> Deleted)>? _reports;

    public PartitionLog Log => log;

    /// <summary>Any thread.</summary>
    public Offset HighWatermark => new(Volatile.Read(ref _highWatermark));

    public GroupConfigurations Configurations { get; } = new();

    public WriterMark Mark => log.Mark;

    /// <summary>The last applied entry. It lags the core's commit index until the current step ends.</summary>
    public LogIndex Applied { get; private set; }

    /// <summary>
    /// The index of the checkpoint that the state machine restored. The log may end before it; the missing entries are
    /// committed, and a leader sends them again. Entries up to this index are not passed to the state machine again.
    /// </summary>
    public LogIndex KnownUpTo { get; set; }

    /// <summary>
    /// Any thread. The last non-data entry. Such entries are always flushed, even in a relaxed group.
    /// </summary>
    public LogIndex OwnIndex => new(Volatile.Read(ref _ownIndex));

    /// <summary>Before the first round: replays an entry of the existing log.</summary>
    public void Replay(in LogEntry entry)
    {
        _marks.Push(MarkOf(entry));
        Configurations.Appended(entry);
        if (entry.Index > KnownUpTo)
            machine.Appended(entry, recovering: true);
    }

    /// <summary>Before the first round: applies a committed log-start entry that will not be replayed.</summary>
    public void RestoreLogStart(in LogEntry entry)
    {
        (LogIndex index, Offset offset) = LogStartPayload.Read(entry);
        MoveLogStart(index, offset);
    }

    /// <summary>Before the first round: sets the initial high watermark.</summary>
    public void StartAt(Offset highWatermark) => Volatile.Write(ref _highWatermark, highWatermark.Value);

    public void Append(in LogEntry entry)
    {
        log.Append(entry);
        _hasPending = true;
        if (entry.Kind != EntryKind.Data)
            Volatile.Write(ref _ownIndex, entry.Index.Value);
        _marks.Push(MarkOf(entry));
        if (entry.Index > KnownUpTo)
            machine.Appended(entry, recovering: false);
    }

    /// <summary>Appends one of Raft's own entries, which takes no Kafka offset.</summary>
    public void AppendOwn(EntryKind kind, Term term, ReadOnlySpan<byte> payload)
    {
        LogEntry entry = new AppendPoint(log.LastIndex + 1, term, log.NextOffset, Mark).Seal(kind, payload);
        Append(entry);
        entry.Buffer.Release();
    }

    public void AppendConfiguration(Term term, Configuration configuration)
    {
        Span<byte> payload = stackalloc byte[ConfigurationCodec.SizeOf(configuration)];
        ConfigurationCodec.Encode(configuration, payload);
        AppendOwn(EntryKind.Configuration, term, payload);
    }

    public void AppendLogStart(Term term, LogIndex index, Offset offset)
    {
        Span<byte> payload = stackalloc byte[LogStartPayload.Size];
        LogStartPayload.Write(payload, index, offset);
        AppendOwn(EntryKind.LogStart, term, payload);
    }

    /// <summary>Calls back with the old and the new log start, if this log-start entry commits and moves it.</summary>
    public void ReportLogStart(LogIndex entry, Action<Offset, Offset>? deleted)
    {
        if (deleted is not null)
            (_reports ??= []).Add((entry, deleted));
    }

    /// <summary>
    /// False if the first new entry of an append has another offset than the log needs there. Whether the indexes and
    /// terms fit, and whether it contradicts a committed entry, is for the core to decide.
    /// </summary>
    public bool IsContinuedBy(in RaftMessage append, EntryBatch batch, LogIndex commit)
    {
        LogIndex first = LogIndex.Max(append.PrevIndex, commit) + 1;
        while (first <= append.LastIndex && log.TermOf(first) == append.EntriesTerm)
            first += 1;
        int at = (int)(first - append.PrevIndex) - 1;
        return first > append.LastIndex || log.TermOf(first - 1) != (at == 0 ? append.PrevTerm : append.EntriesTerm)
            || batch[at].Offset == (first > log.LastIndex ? log.NextOffset : _marks.OffsetOf(first) ?? HighWatermark);
    }

    /// <summary>Applies the core's decision on a received AppendEntries. Takes ownership of the batch.</summary>
    public void Apply(in LogChange change, in RaftMessage message, EntryBatch? batch)
    {
        if (change.TruncateFrom is { } from)
            Truncate(from);

        if (batch is null)
            return;

        for (LogIndex index = change.AppendFrom; index <= change.AppendTo; index += 1)
        {
            LogEntry entry = batch[(int)(index - message.PrevIndex) - 1];
            Append(entry);
            Configurations.Appended(entry);
        }

        if (change.Appends)
            _received.Hold(change.AppendTo, batch.Bytes);
        else
            context.Memory.Give(batch.Bytes);
        batch.Release();
    }

    /// <summary>Returns true once after an append or truncation, which needs a disk round.</summary>
    public bool TakePending()
    {
        bool had = _hasPending;
        _hasPending = false;
        return had;
    }

    /// <summary>Any thread. What <see cref="TakeMaintenance"/> would return.</summary>
    public bool IsMaintenanceDue => _isDue;

    /// <summary>DISK. Returns true once after the log start moved, so that segments can be deleted.</summary>
    public bool TakeMaintenance() => _isDue && Interlocked.Exchange(ref _isDue, false);

    /// <summary>
    /// How many more bytes of proposals may be appended now. A group with nothing unwritten may overdraw the budget, so
    /// that busy partitions cannot starve it.
    /// </summary>
    public long ProposalAllowance()
    {
        long limit = Math.Min(context.Unwritten.Limit, context.Reserve.MaxBytesInFlight);
        return limit + (_proposed.IsEmpty ? limit / 2 : 0) - context.Unwritten.Used;
    }

    /// <summary>Charges the entries up to <paramref name="last"/> to the budget until they are written.</summary>
    public void Proposed(LogIndex last, int bytes)
    {
        context.Unwritten.Take(bytes);
        _proposed.Hold(last, bytes);
    }

    public void RequestMaintenance()
    {
        _isDue = true;
        _hasPending = true;
    }

    public void Written(LogIndex index)
    {
        _received.Written(index);
        _proposed.Written(index);
    }

    public void CommitTo(LogIndex commit)
    {
        while (_marks.TryPopUpTo(commit, out CommitMarks.Mark mark))
        {
            Volatile.Write(ref _highWatermark, mark.NextOffset.Value);
            if (mark.LogStart is { } start)
                CommitLogStart(mark, start);
        }

        if (commit >= KnownUpTo)
            machine.Committed(commit, HighWatermark);
        Applied = commit;
    }

    /// <summary>Frees the buffers that a hibernating group does not need.</summary>
    public void TrimExcess()
    {
        _marks.TrimExcess();
        _received.TrimExcess();
        _proposed.TrimExcess();
    }

    public void Close()
    {
        _received.ReleaseAll();
        _proposed.ReleaseAll();
    }

    private void Truncate(LogIndex from)
    {
        DropReports(from, log.LastIndex);
        // Only uncommitted entries can be truncated, and each of them has a mark with its offset.
        Offset next = _marks.TruncateFrom(from) ?? HighWatermark;
        log.TruncateFrom(from, next);
        _hasPending = true;
        Volatile.Write(ref _ownIndex, Math.Min(_ownIndex, from.Value - 1));
        _received.Truncated(from);
        _proposed.Truncated(from);
        if (from > KnownUpTo)
            machine.Truncated(from, next);
    }

    /// <summary>Applies a committed log start.</summary>
    public void MoveLogStart(LogIndex index, Offset offset)
    {
        // Entries that follow a snapshot may carry an older log start than the snapshot's.
        if (offset <= log.DeletedBelow && index <= log.LogStartIndex)
            return;

        log.SetLogStart(index, offset);
        machine.LogStartMoved(offset);
        RequestMaintenance();
    }

    private void CommitLogStart(CommitMarks.Mark mark, Offset start)
    {
        Offset old = log.DeletedBelow;
        MoveLogStart(mark.LogStartIndex, start);
        if (start > old)
            _reports?.FindLast(each => each.Entry == mark.Index).Deleted?.Invoke(old, start);
        DropReports(LogIndex.Zero, mark.Index);
    }

    private void DropReports(LogIndex first, LogIndex last)
    {
        _reports?.RemoveAll(each => each.Entry >= first && each.Entry <= last);
        _reports = _reports is [] ? null : _reports;
    }

    private static CommitMarks.Mark MarkOf(in LogEntry entry)
    {
        if (entry.Kind != EntryKind.LogStart)
            return new CommitMarks.Mark(entry.Index, entry.NextOffset, LogIndex.Zero, null);

        (LogIndex start, Offset offset) = LogStartPayload.Read(entry);
        return new CommitMarks.Mark(entry.Index, entry.NextOffset, start, offset);
    }
}
