using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// One disk loop's part of the <see cref="SharedJournal"/>. Rounds append to the active file. The other file is either
/// empty, or sealed and waiting for a checkpoint, which flushes the segments that it covers and then discards it.
/// Members belong to the disk loop unless noted. Every I/O error is a <see cref="FlushFailedException"/>.
/// </summary>
internal sealed class JournalWriter
{
    /// <summary>For longer appends, a second write costs more than a flush of the segment.</summary>
    internal const int MaxAppendBytes = 128 << 10;

    /// <summary>
    /// A checkpoint starts once the covered segments average this many unflushed bytes. That amortizes their flushes,
    /// and a larger write-back would delay the journal's own flushes on the same device.
    /// </summary>
    private const long CheckpointBytesPerSegment = 256 << 10;

    /// <summary>One busy segment among many idle ones must not leave more than this to a checkpoint's step.</summary>
    private const long WriteBackBytes = 1 << 20;

    private const int GrowthFactor = 8;
    private const int FreeSpaceFactor = 16;

    private readonly LogResources _resources;
    private readonly string _root;
    private readonly Action _requestMaintenance;
    private readonly CheckpointFlusher _flusher;
    private readonly JournalBlock _block = new();
    private readonly Lock _checkpointing = new();
    private volatile Slot? _active;
    private volatile Slot? _sealed;
    private volatile Slot? _empty;
    private volatile FlushFailedException? _failure;
    private volatile bool _isAwaited;
    private bool _isClosed;
    private int _maxSectors;
    private long _discardedGeneration;

    internal JournalWriter(LogResources resources, string root, Action requestMaintenance)
    {
        _resources = resources;
        _root = root;
        _requestMaintenance = requestMaintenance;
        _flusher = new CheckpointFlusher(resources.FileSystem, root, resources.Time);
    }

    /// <summary>Any thread, approximate. Whether <see cref="Rotate"/> has anything to do.</summary>
    public bool HasRecords => _active?.Segments.Count > 0;

    /// <summary>Any thread. Bytes written to the journal, with padding.</summary>
    public long WrittenBytes { get; private set; }

    /// <summary>Any thread. Segment appends that were journaled.</summary>
    public long Appends { get; private set; }

    /// <summary>Any thread. Small appends that did not fit, so that their segment was flushed instead.</summary>
    public long Overflows { get; private set; }

    /// <summary>Any thread. Files checkpointed.</summary>
    public long Checkpoints { get; private set; }

    /// <summary>The generation that received the last append.</summary>
    internal long Generation => _active!.File.Header.Generation;

    /// <summary>Seals the active file for a background checkpoint, unless the previous one is still running.</summary>
    public bool Rotate()
    {
        if (!HasRecords || !_block.IsEmpty || _empty is null)
            return false;

        Seal();
        _requestMaintenance();
        return true;
    }

    /// <summary>Flushes and releases every segment that depends on the journal, and durably empties it.</summary>
    public void Checkpoint()
    {
        _isAwaited = true;
        CheckpointSealed();
        if (HasRecords)
        {
            // The segments of this round's records are flushed with the others.
            _block.Clear();
            Seal();
            CheckpointSealed();
        }

        _isAwaited = false;
    }

    internal static bool HasSpaceFor(LogResources resources, string root, int sectors)
    {
        // The reserve measures the volumes of the logs, and the journal may be on another.
        (IFileSystem files, string journal) = (resources.FileSystem, JournalHeader.DirectoryIn(root));
        long bytes = (long)sectors * JournalSector.Size;
        return resources.Reserve.RoomForRecords / FreeSpaceFactor >= bytes
            && (files.VolumeOf(root) is null
                || files.AvailableBytes(files.DirectoryExists(journal) ? journal : root) / FreeSpaceFactor >= bytes);
    }

    /// <summary>Any thread, once.</summary>
    internal void Start(JournalFile first, JournalFile second, int maxSectors)
    {
        _maxSectors = maxSectors;
        _empty = new Slot(second);
        _active = new Slot(first);
    }

    /// <summary>Adds the bytes just appended to a segment. If it returns false, the caller flushes that.</summary>
    internal bool TryAdd(Segment segment, WritePieces pieces)
    {
        ThrowIfFailed();
        if (_active is not { } slot || pieces.Bytes > MaxAppendBytes || _resources.Reserve.IsShort)
            return false;

        if ((slot.IsFull || slot.Bytes > slot.Segments.Count * CheckpointBytesPerSegment) && Rotate())
            slot = _active;

        int length = (int)pieces.Bytes;
        if (_block.SectorsWith(length) > Math.Min(slot.File.FreeSectors, JournalBlock.MaxSectors))
        {
            slot.IsFull = true;
            Overflows++;
            return false;
        }

        if (!slot.Segments.TryGetValue(segment, out Covered? covered))
        {
            // The handle stays open until the flush: a new one might not report a failed write-back.
            covered = new Covered(_resources.OpenFiles.Lease(segment.Path), segment.Header.Checksum);
            slot.Segments.Add(segment, covered);
        }

        covered.LastIndex = segment.LastIndex;
        if ((covered.UnwrittenBytes += length) >= WriteBackBytes)
        {
            covered.Lease.File.StartWriteBack();
            covered.UnwrittenBytes = 0;
        }

        long position = segment.Length - length;
        _block.Add(
            new(segment.Header.Group, segment.FirstIndex, covered.Checksum, position, length, segment.LastIndex),
            pieces.Pieces);
        slot.Bytes += length;
        Appends++;
        return true;
    }

    /// <summary>Writes the round's block and returns the file to flush, or null if there is none.</summary>
    internal IFile? WriteBlock()
    {
        ThrowIfFailed();
        if (_block.IsEmpty)
            return null;

        Slot slot = _active!;
        Span<byte> sectors = _block.Take();
        try
        {
            slot.File.Append(sectors);
        }
        catch (StorageException error)
        {
            throw Fail(error);
        }

        WrittenBytes += sectors.Length;

        // Early enough that the next round is unlikely to overflow.
        slot.IsFull |= slot.File.FreeSectors < slot.File.Header.Sectors / 8;
        return slot.File.File;
    }

    /// <summary>On return, no record of this generation or an older one will ever be replayed.</summary>
    internal void Discard(long generation)
    {
        if (generation > Volatile.Read(ref _discardedGeneration))
            Checkpoint();
    }

    /// <summary>Any thread that may block. Checkpoints the sealed file, unless the journal was disposed.</summary>
    public void Maintain()
    {
        lock (_checkpointing)
        {
            if (!_isClosed)
                CheckpointSealed();
        }
    }

    /// <summary>Any thread. Waits for a running checkpoint; no further one starts.</summary>
    internal void Close()
    {
        _isAwaited = true;
        lock (_checkpointing)
            _isClosed = true;
    }

    private void CheckpointSealed()
    {
        lock (_checkpointing)
        {
            ThrowIfFailed();
            if (_sealed is not { } slot)
                return;

            ObjectDisposedException.ThrowIf(_isClosed, this);

            long generation = slot.File.Header.Generation;
            try
            {
                (IFile, long)[] segments =
                    [.. slot.Segments.Values.Select(covered => (covered.Lease.File, covered.UnwrittenBytes))];
                _flusher.Flush(segments, IsCheckpointUrgent);
                slot.File.Reset(generation + 2, NextSize(slot));
            }
            catch (StorageException error)
            {
                throw Fail(error);
            }

            foreach (Covered covered in slot.Segments.Values)
                covered.Lease.Dispose();
            Checkpoints++;
            Volatile.Write(ref _discardedGeneration, generation);
            _sealed = null;
            _empty = new Slot(slot.File);
        }
    }

    // The checkpoint must end before the active file is full.
    private bool IsCheckpointUrgent() => _isAwaited
        || (_active is { } slot && (slot.IsFull || slot.File.FreeSectors < slot.File.Header.Sectors / 4 * 3));

    private void Seal()
    {
        // Journaled rounds skip the progress file, because replay restores it. That ends with the checkpoint.
        Slot slot = _active!;
        ProgressFile progress = _resources.Journal.Progress;
        foreach ((Segment segment, Covered covered) in slot.Segments)
            progress.RaiseLog(segment.Header.Group, covered.LastIndex);

        _active = _empty;
        _empty = null;
        _sealed = slot;
    }

    private int NextSize(Slot slot)
    {
        int sectors = Math.Min(slot.File.Header.Sectors, _maxSectors);
        int grown = Math.Min(sectors * GrowthFactor, _maxSectors);
        return slot.IsFull && HasSpaceFor(_resources, _root, grown) ? grown : sectors;
    }

    private FlushFailedException Fail(StorageException error) => _failure =
        error as FlushFailedException ?? new FlushFailedException($"the shared journal failed: {error.Message}", error);

    private void ThrowIfFailed()
    {
        if (_failure is { } failure)
            throw new FlushFailedException(failure.Message, failure);
    }

    /// <summary>One generation of a file, and the segments that its records belong to.</summary>
    private sealed class Slot(JournalFile file)
    {
        public JournalFile File => file;

        public Dictionary<Segment, Covered> Segments { get; } = [];

        public long Bytes { get; set; }

        public bool IsFull { get; set; }
    }

    private sealed record Covered(FileLease Lease, uint Checksum)
    {
        public LogIndex LastIndex { get; set; }

        public long UnwrittenBytes { get; set; }
    }
}
