using Broker.Model;

namespace Broker.Storage;

/// <content>The disk loop's operations, which bring the files up to date with the log in memory.</content>
internal sealed partial class PartitionLog
{
    private volatile LogOptions? _given;

    /// <summary>Any thread. Whether entries or a truncation are waiting for the disk loop.</summary>
    public bool HasPending => Locked(static state => state.Written < state.LastIndex || state.PendingCut is not null);

    /// <summary>Any thread. The bytes that wait to be written; null while a truncation is pending.</summary>
    public long? UnwrittenBytes
    {
        get
        {
            lock (_state.Gate)
            {
                long bytes = 0;
                if (_state.Written < _state.LastIndex && _state.Tail.Contains(_state.Written + 1))
                    _state.Tail.LastIndexWithin(_state.Written + 1, _state.LastIndex, int.MaxValue, out bytes);
                return _state.PendingCut is null ? bytes : null;
            }
        }
    }

    /// <summary>
    /// Any thread. Whether the unwritten records may use the disk reserve, because the entries after them cannot be
    /// written otherwise. Set it only while the group accepts no new records.
    /// </summary>
    public bool MayUseReserve
    {
        get => _writer.Room.MayUseReserve;
        set => _writer.Room.MayUseReserve = value;
    }

    /// <summary>Whether the records are a coordinator's, and may use the reserve. Set before writing.</summary>
    public bool IsCoordinator
    {
        get => _writer.Room.IsCoordinator;
        set => _writer.Room.IsCoordinator = value;
    }

    /// <summary>
    /// DISK. Whether large appends may bypass the page cache. Such a write waits for the disk, so this suits only a log
    /// that is flushed in every round.
    /// </summary>
    public bool AllowsDirectWrites
    {
        get => _writer.AllowsDirectWrites;
        set => _writer.AllowsDirectWrites = value;
    }

    /// <summary>Any thread. Whether <see cref="Maintain"/> has a segment to delete.</summary>
    public bool HasSegmentBelowStart => Locked(
        static state => state.Segments is [{ IsEmpty: false } first, ..] && first.LastIndex < state.LogStartIndex);

    /// <summary>DISK. Applies a pending truncation, then writes a bounded amount of the unwritten entries.</summary>
    public WriteOutcome WritePending()
    {
        // Read once, so that the whole round uses the same options.
        _writer.Options = _given ?? _writer.Options;
        WriteOutcome outcome = _writer.WritePending();
        if (outcome.Error is LogDamagedException met)
            OnDamage(met.Damage);
        return outcome;
    }

    /// <summary>
    /// DISK. Like <see cref="WritePending"/>, but the round does not touch the journal, so it can run on another thread
    /// than the journal's. Returns null, and does nothing, if a truncation is pending.
    /// </summary>
    public WriteOutcome? TryWriteWithoutJournal()
    {
        _writer.Options = _given ?? _writer.Options;
        WriteOutcome? outcome = _writer.TryWriteWithoutJournal();
        if (outcome?.Error is LogDamagedException met)
            OnDamage(met.Damage);
        return outcome;
    }

    /// <summary>DISK. Adds the files and directories that the outcome still needs flushed.</summary>
    public void CollectDirty(FlushPlanner planner) => _writer.CollectDirty(planner);

    /// <summary>DISK. Publishes the flushed index. Call after the planner has flushed the collected files.</summary>
    public void Flushed(in WriteOutcome outcome) => _writer.Flushed(outcome);

    /// <summary>
    /// DISK. Call before entries up to this index are acknowledged, so that recovery notices if they disappear.
    /// </summary>
    public void RecordProgress(LogIndex stored) => _resources.Journal.Progress.RecordLog(Group, stored);

    /// <summary>Any thread. Sets new options, which take effect with the next round of writes.</summary>
    public void Configure(LogOptions options)
    {
        _given = options;
        _resources.Indexes.Configure(_state, options);
    }

    /// <summary>
    /// DISK. Deletes the segments below the log start, as far as a checkpoint covers their entries. Rolls the active
    /// segment first if it is one of them. Call it periodically, and after the log start has moved.
    /// </summary>
    public void Maintain()
    {
        LogIndex start;
        LogIndex covered = CoveredIndex + 1;
        Segment[] segments;
        lock (_state.Gate)
        {
            if (_state.PendingCut is not null)
                return;
            start = LogIndex.Min(_state.LogStartIndex, _state.Flushed + 1);
            segments = _state.Segments;
        }

        start = LimitByPin(start, segments);
        AwaitsCheckpoint = start > covered && Array.Exists(
            segments, segment => segment.LastIndex >= covered && segment.LastIndex < start);
        start = LogIndex.Min(start, covered);

        if (segments.Length > 0 && segments[^1] is { IsEmpty: false } last && last.LastIndex < start)
            _writer.TryRoll();
        DeleteBelow(start);
        _writer.LetGo();
    }

    /// <summary>
    /// Any thread. Whether segments below the log start are kept because no checkpoint covers them. The caller must
    /// write one, and then call <see cref="Maintain"/>.
    /// </summary>
    public bool AwaitsCheckpoint
    {
        get => _awaitsCheckpoint;
        private set => _awaitsCheckpoint = value;
    }

    /// <summary>DISK. Replaces the checkpoint, durably on return.</summary>
    public void WriteCheckpoint(LogIndex index, Term term, ReadOnlySpan<byte> state)
    {
        // Log-start entries up to the checkpoint are not replayed, so the vote journal must have them durably.
        if (_hasNewStart)
        {
            _hasNewStart = false;
            _resources.Journal.Flush();
        }

        // Deletion waits for checkpoints, so they may use the reserve.
        if ((AwaitsCheckpoint || _resources.Reserve.IsShort) && !_resources.Reserve.TryTakeForCheckpoint(state.Length))
            throw SpaceCheck.Full(_files.Directory);
        _checkpoint.Write(index, term, state);
        CoveredIndex = LogIndex.Max(CoveredIndex, index);
    }

    /// <summary>DISK. The checkpoint, or null if it is missing, corrupt or does not match this log.</summary>
    public LogCheckpoint? ReadCheckpoint()
    {
        LogCheckpoint? checkpoint = _checkpoint.Read(out bool isDamaged);
        if (isDamaged)
            SetCheckpointAside();
        if (checkpoint is null || !Fits(checkpoint))
            return null;
        CoveredIndex = checkpoint.Index;
        return checkpoint;
    }

    /// <summary>DISK. Moves a corrupt checkpoint to damaged/, so that a new one can be written.</summary>
    public void SetCheckpointAside()
    {
        _resources.Logger.CheckpointDamaged(Group);
        new CorruptFiles(_resources.FileSystem, _resources.OpenFiles, _files.Directory).Move(CheckpointFile.Name);
    }

    private void DeleteBelow(LogIndex start)
    {
        Segment[] doomed;
        LogIndex first;
        lock (_state.Gate)
        {
            Segment[] segments = _state.Segments;
            int count = 0;
            while (count < segments.Length - 1 && segments[count].LastIndex < start)
                count++;
            if (count == 0)
                return;
            doomed = segments[..count];
        }

        _writer.SecureBeginning();

        // Recovery needs the log start to distinguish corruption from the gap that an interrupted deletion leaves.
        _resources.Journal.RecordLogStart(Group, start, Offset.Zero);
        _resources.Journal.Flush();
        lock (_state.Gate)
        {
            _state.Segments = _state.Segments[doomed.Length..];
            Segment now = _state.Segments[0];
            first = _state.FirstIndex = now.FirstIndex;
            _state.FirstOffset = now.FirstOffset;
            _state.Epochs.TrimFront(now.FirstIndex, now.Header.PreviousTerm);
            _state.DropBelowFirst();
            _state.NoteCleaned();
        }

        _files.DeleteFromFront(doomed);
        _resources.Logger.DeletedSegments(Group, doomed.Length, first);
    }
}
