using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Storage;

/// <summary>
/// One replica's log. It has three kinds of callers: its OWNER (one at a time, memory only, never waits for the disk),
/// its DISK loop (one at a time, may block), and READERS (any thread, may block unless they read from memory only).
/// </summary>
/// <remarks>
/// The owner sees the entries in the files plus those that wait to be written. A disk round is WritePending, then
/// CollectDirty and the planner's flush, then Flushed. Rounds of one log do not overlap.
/// </remarks>
internal sealed partial class PartitionLog : IDisposable
{
    private readonly LogResources _resources;
    private readonly LogFiles _files;
    private readonly LogState _state;
    private readonly LogWriter _writer;
    private readonly LogReader _reader;
    private readonly ConsumerReads _consumerReads;
    private readonly CacheTrim _trim;
    private readonly TimeIndex _times;
    private readonly RecordTimes _recordTimes;
    private readonly LogRetention _retention;
    private readonly LogScrub _scrub;
    private readonly LogMarks _marks;
    private readonly CheckpointFile _checkpoint;
    private readonly SnapshotFile _base;
    private readonly StagedSegments _staged;
    private readonly SegmentPieces _pieces;
    private readonly uint _writerTag;

    private volatile bool _awaitsCheckpoint;

    private long _covered;

    /// <summary>The log start may have moved since a checkpoint last flushed the vote journal.</summary>
    private volatile bool _hasNewStart = true;

    private PartitionLog(
        LogResources resources, string directory, PartitionId group, Incarnation incarnation, LogOptions options)
    {
        _resources = resources;
        Group = group;
        _writerTag = WriterMark.TagOf(incarnation);
        _state = new LogState(resources.TailCache);
        _files = new LogFiles(resources, directory, group, incarnation);
        _marks = new LogMarks(resources.Journal, group, resources.Time);
        _checkpoint = new CheckpointFile(resources.FileSystem, directory);
        _staged = new StagedSegments(resources, _files);
        _base = new SnapshotFile(resources, _files, _staged);
        IReadOnlyList<string> names = resources.FileSystem.ListFiles(directory);
        if (names.Contains(SplitFile.Name))
            new SplitFile(resources.FileSystem, _files).Recover();
        bool isSnapshot = false;
        if (names.Contains(SnapshotFile.Name))
        {
            isSnapshot = _base.CarryOut(group, incarnation, _checkpoint);
            names = resources.FileSystem.ListFiles(directory);
        }

        long started = resources.Time.GetTimestamp();
        Recovery = new LogRecovery(resources, _files, _state, group, incarnation).Run(names, isSnapshot);
        Report(resources.Time.GetElapsedTime(started));
        _trim = new CacheTrim(_files, _state, resources, options.KeptInPageCache);
        _writer = new LogWriter(_files, _state, _marks, options, resources, _trim);
        Action<LogDamage> onDamage = OnDamage;
        _reader = new LogReader(_files, _state, onDamage);
        _consumerReads = new ConsumerReads(_reader, _files, _state, _trim, resources);
        _recordTimes = new RecordTimes(resources, _files, _state);
        _retention = new LogRetention(_files, _state, _recordTimes, resources.Reserve);
        _times = new TimeIndex(_files, _state, _recordTimes, onDamage);
        _scrub = new LogScrub(_files, _state, onDamage);
        _pieces = new SegmentPieces(_files, _state, onDamage);
        resources.TailCache.Join(this);
        resources.Indexes.Configure(_state, options);
    }

    /// <summary>
    /// DISK. Opens and recovers the log in an existing directory. Corruption does not throw: see <see cref="Damage"/>.
    /// Throws <see cref="StorageException"/> on an I/O error, or if a newer broker wrote the files.
    /// </summary>
    public static PartitionLog Open(
        LogResources resources, string directory, PartitionId group, Incarnation incarnation, LogOptions options) =>
        new(resources, directory, group, incarnation, options);

    public PartitionId Group { get; }

    public RecoveryReport Recovery { get; }

    /// <summary>
    /// Any thread. The log's known corruption, or null. The replica abstains until <see cref="Healed"/>.
    /// </summary>
    public LogDamage? Damage
    {
        get
        {
            lock (_state.Gate)
                return _state.Damage;
        }
    }

    /// <summary>
    /// The last index that a durable checkpoint covers. The disk loop sets it; any thread may read it.
    /// </summary>
    private LogIndex CoveredIndex
    {
        get => new(Volatile.Read(ref _covered));
        set => Volatile.Write(ref _covered, value.Value);
    }

    /// <summary>
    /// Called once, when corruption is first found after the log was opened. It runs on the thread that found it, and
    /// must return quickly. The log must be reopened, which truncates it before the corruption, before it can be
    /// re-replicated.
    /// </summary>
    public Action<LogDamage>? DamageFound { get; set; }

    /// <summary>Any thread. Bytes in files.</summary>
    public long SizeInBytes
    {
        get
        {
            Segment[] segments = _state.Segments;
            long total = 0;
            foreach (Segment segment in segments)
                total += segment.Length;
            return total;
        }
    }

    /// <summary>
    /// The bytes in files from an offset on. It reads no file, so it counts from the nearest earlier index point in
    /// memory. Thread-safe.
    /// </summary>
    public long BytesFrom(Offset offset)
    {
        lock (_state.Gate)
        {
            long total = 0;
            Segment[] segments = _state.Segments;
            for (int i = segments.Length - 1; i >= 0 && segments[i].NextOffset > offset; i--)
                total += segments[i].Length - segments[i].PositionBefore(offset);

            return total;
        }
    }

    /// <summary>
    /// OWNER. Clears the record of lost entries, once the log has caught up to the leader's commit index.
    /// </summary>
    public void Healed()
    {
        _resources.Journal.RecordUncertainTail(Group, false);
        lock (_state.Gate)
        {
            if (_state.Damage is null)
                return;
            _state.Damage = null;
        }

        _resources.Journal.RecordDamage(Group, LogIndex.Zero);
        _resources.Logger.Healed(Group);
    }

    /// <summary>
    /// DISK. Writes and flushes all pending entries and records the flush mark, for a clean shutdown.
    /// </summary>
    public void Close()
    {
        UseJournal(null);
        WriteOutcome outcome;
        do
            outcome = _writer.WritePending();
        while (outcome is { HasMore: true, Status: WriteStatus.Ok });
        _writer.Close();
    }

    /// <summary>
    /// DISK. Deletes and disposes the log; durable on return. Call only after the deletion of its topic is committed.
    /// </summary>
    public void Delete()
    {
        UseJournal(null);
        Dispose();
        _files.DeleteDirectory(_state.Segments);
        _resources.Journal.Forget(Group);
    }

    /// <summary>Releases memory and file handles, without flushing.</summary>
    public void Dispose()
    {
        _resources.TailCache.Leave(this);
        _writer.Abandon();
        lock (_state.Gate)
        {
            _state.IsClosed = true;
            _state.ClearTail();
        }

        _resources.Indexes.Leave(_state);
        _consumerReads.ReleaseCached();
        _files.Forget(_state.Segments);
    }

    internal void DropFromTail()
    {
        lock (_state.Gate)
            _state.DropFromTail(_resources.TailCache.Horizon);
    }

    private void OnDamage(LogDamage damage)
    {
        bool isFirst;
        lock (_state.Gate)
        {
            // Keep the lowest corrupt index: recovery will truncate the log there.
            isFirst = _state.Damage is null;
            if (_state.IsClosed || (_state.Damage is { } known && known.At <= damage.At))
                return;
            _state.Damage = damage;
        }

        _resources.Journal.RecordDamage(Group, damage.At);
        _resources.Logger.Quarantined(Group, damage, "nothing yet");
        if (isFirst)
            DamageFound?.Invoke(damage);
    }

    private void Report(TimeSpan elapsed)
    {
        ILogger logger = _resources.Logger;
        if (Recovery.LastIndex > LogIndex.Zero)
        {
            logger.Recovered(
                Group, Recovery.FirstIndex, Recovery.LastIndex, Recovery.Segments, Recovery.EntriesScanned, elapsed);
        }

        if (Recovery.TornBytes > 0)
            logger.CutTornTail(Group, Recovery.TornBytes, Recovery.LastIndex);
        if (Recovery.ComesBack)
            logger.ComesBack(Group);
        else if (Recovery.IsDamageReplaced)
            logger.StillAbstains(Group);
        else if (Recovery.Damage is { } damage)
            logger.Quarantined(Group, damage, string.Join(", ", Recovery.SetAside));
    }
}
