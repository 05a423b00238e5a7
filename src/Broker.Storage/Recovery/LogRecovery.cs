using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Recovers a log from its files. Each closed segment is trusted as its successor's header describes it, and the last
/// segment is scanned from the last position that is known to be durable. Entries missing at or below the highest flush
/// mark are corruption. A bad tail beyond the mark is truncated, and <see cref="TailCheck"/> decides whether it may
/// have been acknowledged.
/// </summary>
internal sealed class LogRecovery
{
    private const int RewrittenAtOnce = 1 << 20;

    private readonly LogResources _resources;
    private readonly LogFiles _files;
    private readonly LogState _state;
    private readonly PartitionId _group;
    private readonly uint _writer;
    private readonly GroupState _known;
    private readonly SegmentChain _chain;
    private readonly CorruptFiles _damaged;
    private readonly TailCheck _tail;
    private IReadOnlyList<string> _names = [];
    private long _scannedEntries;
    private long _scannedBytes;
    private long _tornBytes;
    private LogIndex _mark;
    private int _pointsInFile;
    private IndexRecord? _lastPointInFile;

    /// <summary>The startup flush covers this log, and recovery has found nothing to change.</summary>
    private bool _isDurable;

    public LogRecovery(
        LogResources resources, LogFiles files, LogState state, PartitionId group, Incarnation incarnation)
    {
        _resources = resources;
        _files = files;
        _state = state;
        _group = group;
        _writer = WriterMark.TagOf(incarnation);
        _known = resources.Journal.Get(group);
        _mark = _known.Mark;
        _damaged = new CorruptFiles(resources.FileSystem, resources.OpenFiles, files.Directory);
        _tail = new TailCheck(resources.Journal, group);
        _chain = new SegmentChain(resources, files.Directory, group, incarnation);
    }

    /// <param name="names">The files in the log's directory, in order.</param>
    /// <param name="isSnapshot">A snapshot has just replaced them. A compacted one starts at the first entry.</param>
    public RecoveryReport Run(IReadOnlyList<string> names, bool isSnapshot)
    {
        _names = names;
        List<Segment> segments = _chain.Read(
            names, _known.LogStartIndex, out string? broken, out IReadOnlyList<string> beyond);
        _isDurable = _resources.StartupFlush?.TryClaim(_group) == true && beyond.Count == 0
            && _chain.Superseded.Count == 0 && _known.DamagedAt == LogIndex.Zero && !_known.HasUncertainTail;
        DropLeftovers();
        if (_chain.EndsEarly)
            _tail.BeforeDroppingSegments();
        CheckFirstSegment(segments, ref broken);
        LogDamage? damage = CheckSuspect(segments, ref broken);
        foreach (string name in beyond)
            _damaged.Move(name);
        Begin(segments);
        if (segments.Count > 0)
            damage ??= ScanLast(segments[^1], broken);
        else if (broken is not null)
            damage = new LogDamage(_state.FirstIndex, _files.Directory, 0, broken);
        damage ??= LossBelowMark(segments);
        Finish(segments);

        // The previous process may not have flushed the directory entries of segments and of the checkpoint.
        // A new log has none, and its first write flushes the directory together with those of other logs.
        bool isNew = names.Count == 0 && _known == GroupState.Empty;
        if (!isNew && (!_isDurable || segments.Count == 0))
            _files.FlushDirectory();
        if (damage is not null)
            Remember(damage, isNews: segments.Count > 0 || damage.At != _known.DamagedAt);
        _tail.Finish(_state.LastIndex);

        return new RecoveryReport
        {
            FirstIndex = _state.FirstIndex,
            LastIndex = _state.LastIndex,
            Segments = segments.Count,
            EntriesScanned = _scannedEntries,
            BytesScanned = _scannedBytes,
            TornBytes = _tornBytes,
            HasUncertainTail = _tail.IsUncertain,
            TailBound = _tail.Bound,
            Damage = damage,
            ComesBack = segments.Count == 0 && broken is null && _damaged.Names.Count == 0 && _known.IsLogForgotten,
            IsDamageReplaced = damage?.At == _known.DamagedAt && (isSnapshot || _known.DamagedAt < _state.FirstIndex)
                && broken is null && _damaged.Names.Count == 0,
            SetAside = _damaged.Names,
        };
    }

    /// <summary>
    /// Deletes the files of an interrupted compaction (its unfinished output, or the segments that it replaced), and
    /// the staged segments of a snapshot that was never stored.
    /// </summary>
    private void DropLeftovers()
    {
        foreach (string name in _names)
        {
            if (name.EndsWith(Segment.LogSuffix + CompactedSegment.Unfinished, StringComparison.Ordinal)
                || name.EndsWith(StagedSegments.Suffix, StringComparison.Ordinal))
            {
                _files.DeleteByName(name);
                _isDurable = false;
            }
        }

        foreach (string name in _chain.Superseded)
            _files.DeleteByName(name);
    }

    private void Remember(LogDamage damage, bool isNews)
    {
        _state.Damage = damage;
        if (!isNews)
            return;
        _resources.Journal.RecordDamage(_group, damage.At);
        _resources.Journal.Flush();
    }

    /// <summary>
    /// Retention makes the log start durable before it deletes a segment, so a log that begins after its log start has
    /// lost its first segments. The rest is set aside, and a leader replicates the log again.
    /// </summary>
    private void CheckFirstSegment(List<Segment> segments, ref string? broken)
    {
        if (segments.Count == 0 || segments[0].Header.PreviousFirstIndex == LogIndex.Zero)
            return;

        Segment first = segments[0];
        if (first.FirstIndex <= LogIndex.Max(_known.LogStartIndex, segments[^1].Header.LogStartIndex))
            return;

        if (_known.Term == Term.Zero)
        {
            // The log start was lost with the vote journal. The missing records may have been evicted, not deleted.
            _resources.Journal.RecordLogStart(_group, first.FirstIndex, segments[^1].Header.LogStartOffset);
            return;
        }

        broken = $"the segment before {Path.GetFileName(first.Path)} is missing";
        Remember(new LogDamage(_state.FirstIndex, _files.Directory, 0, broken), isNews: true);
        foreach (Segment segment in segments)
            _damaged.Move(Path.GetFileName(segment.Path));
        segments.Clear();
    }

    /// <summary>
    /// Scans the whole segment in which a reader has reported corruption. If that is confirmed, the log ends before the
    /// corruption, and later segments are set aside.
    /// </summary>
    private LogDamage? CheckSuspect(List<Segment> segments, ref string? broken)
    {
        LogIndex at = _known.DamagedAt;
        int suspect = segments.FindLastIndex(segment => segment.FirstIndex <= at);
        if (at == LogIndex.Zero || suspect < 0)
            return null;
        Segment segment = segments[suspect];
        using (FileLease lease = _files.Lease(segment.Path))
        {
            long end = suspect < segments.Count - 1 ? segment.Length : lease.File.Length;
            using var cursor = new FrameCursor(lease.File, segment.Beginning, end);
            while (cursor.TryStep())
            {
            }

            if (cursor.Problem.Length == 0 || suspect == segments.Count - 1)
                return null;
            broken = cursor.Problem;
        }

        foreach (Segment later in segments.Skip(suspect + 1))
            _damaged.Move(Path.GetFileName(later.Path));
        segments.RemoveRange(suspect + 1, segments.Count - suspect - 1);
        return null;
    }

    /// <summary>Initializes the log's state from the segment headers, before the last segment is scanned.</summary>
    private void Begin(List<Segment> segments)
    {
        if (segments.Count == 0)
            return;
        Segment first = segments[0], last = segments[^1];
        _state.FirstIndex = first.FirstIndex;
        _state.FirstOffset = first.FirstOffset;
        _state.Epochs.Reset(first.Header.PreviousTerm, last.Header.Epochs);
        _state.Epochs.TrimFront(first.FirstIndex, first.Header.PreviousTerm);
        _state.LogStartIndex = LogIndex.Max(last.Header.LogStartIndex, first.FirstIndex);
        _state.LogStartOffset = last.Header.LogStartOffset;
    }

    private LogDamage? ScanLast(Segment last, string? broken)
    {
        using FileLease lease = _files.Lease(last.Path);
        long length = lease.File.Length;
        last.Index = KnownPoints(last, length, trustAll: broken is null);
        IndexRecord start = last.Index.Count > 0 ? last.Index[last.Index.Count - 1] : last.Beginning;
        using var cursor = new FrameCursor(lease.File, start, length);
        if (last.Index.Count > 0)
            last.Index.TruncateFrom(start.Index);
        while (cursor.TryStep())
            Take(last, cursor);
        last.MoveEndTo(cursor.Here);
        _scannedBytes = cursor.Position - start.Position;
        if (cursor.Problem.Length > 0)
            _mark = LogIndex.Max(_mark, MarkSearch.HighestBehind(lease.File, cursor.Here, length, _writer));
        LogIndex lost = last.LastIndex + 1;
        bool wasSuspect = _known.DamagedAt > LogIndex.Zero && cursor.Problem.Length > 0;
        LogDamage? damage = broken is not null || wasSuspect || lost <= _mark
            ? new LogDamage(lost, last.Path, cursor.Position, ReasonOf(broken, cursor.Problem))
            : null;
        if (length > cursor.Position)
            CutTail(last, lease.File, length - cursor.Position, damage);

        // The journal's commit index never passes what was flushed. Only compacted segments have their header updated.
        _isDurable &= damage is null && length == cursor.Position && last.Header.Cleaned is null
            && last.LastIndex >= last.FirstIndex && last.LastIndex <= LogIndex.Max(_mark, _known.Commit);
        if (_isDurable)
            return null;

        bool isRestated = last.RestateEnd();
        Rewrite(last, lease.File, start.Position);
        if (isRestated)
            _pointsInFile = -1;
        return damage;
    }

    /// <summary>
    /// Rewrites and flushes the bytes that are not known to be durable. After a crash they may be only in the page
    /// cache, and if the cause was a failed flush, another flush alone would succeed without writing them.
    /// </summary>
    private void Rewrite(Segment last, IFile file, long from)
    {
        file.Write(last.Header.ToBytes(), 0);
        SharedBuffer piece = SharedBuffer.Rent((int)Math.Min(RewrittenAtOnce, Math.Max(0, last.Length - from)));
        try
        {
            for (int count; from < last.Length; from += count)
            {
                count = (int)Math.Min(piece.Length, last.Length - from);
                Span<byte> bytes = piece.Span[..count];
                if (file.Read(bytes, from) < count)
                    throw new StorageException($"{last.Path} was truncated during recovery");
                file.Write(bytes, from);
            }
        }
        finally
        {
            piece.Release();
        }

        file.FlushWithMetadata();
    }

    private string ReasonOf(string? broken, string problem) =>
        broken ?? (problem.Length > 0 ? problem : $"the file is truncated: {_mark} was flushed");

    private void CutTail(Segment last, IFile file, long bytes, LogDamage? damage)
    {
        // Recorded first: after the cut, another recovery would find a log that looks intact.
        if (damage is not null)
        {
            Remember(damage, isNews: true);
        }
        else
        {
            _tail.BeforeCutting(file, last.End);
            _tornBytes = bytes;
        }

        if (damage is not null || _tail.WasStored(last.LastIndex + 1))
            _damaged.Copy(Path.GetFileName(last.Path));
        file.SetLength(last.Length);
        file.FlushWithMetadata();
    }

    /// <summary>
    /// The trusted records of the sparse index: those within the highest flush mark in the index or the vote journal.
    /// The scan starts at the last of them.
    /// </summary>
    private SegmentIndex KnownPoints(Segment last, long length, bool trustAll)
    {
        SegmentIndex index = HasIndexFile(last) ? _files.ReadIndex(last, length) : new SegmentIndex();
        _pointsInFile = index.Count;
        _lastPointInFile = index.Count > 0 ? index[index.Count - 1] : null;
        for (int i = 0; i < index.Count; i++)
            _mark = LogIndex.Max(_mark, index[i].Mark);
        if (_known.DamagedAt > LogIndex.Zero && _known.DamagedAt >= last.FirstIndex)
            return new SegmentIndex();
        LogIndex durable = trustAll ? _mark : last.FirstIndex;
        int kept = index.FloorByIndex(durable + 1);
        if (kept + 1 < index.Count)
            index.TruncateFrom(index[kept + 1].Index);
        for (int i = 0; i < index.Count; i++)
            _state.Epochs.Append(index[i].Term, index[i].Index, index[i].Offset);
        return index;
    }

    private bool HasIndexFile(Segment segment) => _names.Contains(Path.GetFileName(segment.IndexPath));

    /// <summary>
    /// Whether the index file only lacks points, as it does between two appends. The writer then completes it, because
    /// creating or truncating a file costs more than the rest of an idle log's recovery.
    /// </summary>
    private bool CanAppendToIndex(Segment last)
    {
        if (_lastPointInFile is not { } stored)
            return !HasIndexFile(last);

        using FileLease lease = _files.Lease(last.IndexPath);
        return lease.File.Length == (_pointsInFile + 1L) * IndexRecord.Size
            && stored == last.Index![_pointsInFile - 1] with { Mark = stored.Mark };
    }

    private void Take(Segment last, FrameCursor cursor)
    {
        LogEntry entry = cursor.Entry;
        _scannedEntries++;
        _state.Epochs.Append(entry.Term, entry.Index, entry.Offset);
        if (entry.Mark.Writer == _writer && entry.Mark.Flushed < entry.Index)
            _mark = LogIndex.Max(_mark, entry.Mark.Flushed);
        if (SegmentIndexFile.Wants(last.Index!, cursor.EntryPosition, entry.Term))
            last.Index!.Add(SegmentIndexFile.RecordOf(cursor, _mark));
    }

    private LogDamage? LossBelowMark(List<Segment> segments)
    {
        LogIndex last = segments.Count > 0 ? segments[^1].LastIndex : _state.FirstIndex - 1;
        if (last < _mark)
            return new LogDamage(last + 1, _files.Directory, 0, $"the log ends at {last}, but {_mark} was flushed");
        return _known.DamagedAt == LogIndex.Zero ? null
            : new LogDamage(
                _known.DamagedAt, _files.Directory, 0, "it was lost earlier and has not been re-replicated");
    }

    private void Finish(List<Segment> segments)
    {
        _state.Segments = [.. segments];
        if (segments.Count > 0)
        {
            Segment last = segments[^1];
            int missing = last.Index!.Count - _pointsInFile;
            if (_isDurable && missing is > 0 and < SegmentIndexFile.RecordsAtOnce && CanAppendToIndex(last))
                last.UnstoredPoints = missing;
            else if (missing != 0)
                _files.TryRewriteIndex(last, last.Index);
            _state.LastIndex = last.LastIndex;
            _state.NextOffset = last.NextOffset;
        }

        // A header may hold a log start that the vote journal lacks, and a truncation could delete that header.
        if (segments.Count > 0 && segments[^1].Header is var header)
            _resources.Journal.RecordLogStart(_group, header.LogStartIndex, header.LogStartOffset);

        _state.Written = _state.Flushed = _state.LastIndex;
        _state.NoteCleaned();

        // If the vote journal was lost, it has no mark for this log. Record one, so that a later loss is detected.
        if (_known.Mark == LogIndex.Zero && _state.LastIndex > LogIndex.Zero)
            _resources.Journal.RecordMark(_group, _state.LastIndex);
        _state.LogStartIndex = LogIndex.Max(_state.LogStartIndex, _known.LogStartIndex);
        _state.LogStartOffset = Offset.Max(_state.LogStartOffset, _known.LogStartOffset);
    }
}
