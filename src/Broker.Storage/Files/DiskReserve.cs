namespace Broker.Storage;

// New records are refused before the disk is full, so that essential writes still succeed: votes, the metadata log,
// and the entries with which a leader begins its term or moves the log start. Two mechanisms ensure this:
//   - Records are written only while the remaining space would still hold the whole reserve.
//   - The reserve is preallocated in a file of written bytes, because other processes may fill the disk. When less
//     than a slice (an eighth) is free, the file releases a slice. It grows back when there is enough space again.
// Records in flight, consumers' progress and segment rewrites may each use a fixed share of the reserve
// (docs/design/storage.md). The last eighth is only for the essential writes.

/// <summary>Disk space that records may not use. Thread-safe; members that block are marked DISK.</summary>
internal sealed class DiskReserve : IDisposable
{
    public const string FileName = "reserve";

    /// <summary>No reserve: writes are accepted until the disk is full.</summary>
    public static readonly DiskReserve None = new(null, [""], 0, 0);

    private const int Slices = 8;
    private const int WrittenAtOnce = 1 << 20;

    /// <summary>While this many times the reserve is free, space is estimated, not measured at every write.</summary>
    private const int Far = 4;

    private readonly IFileSystem? _files;
    private readonly string _directory;
    private readonly string[] _otherVolumes;
    private readonly long _size;
    private readonly long _headroom;
    private readonly Lock _gate = new();
    private IFile? _file;
    private long _free;
    private long _freeElsewhere = long.MaxValue;
    private long _held;
    private long _measured;
    private long _spare;
    private volatile bool _isShort;

    private DiskReserve(IFileSystem? files, IReadOnlyList<string> volumes, long size, long headroom)
    {
        _headroom = headroom;
        _files = files;
        _directory = volumes[0];
        _otherVolumes = [.. volumes.Skip(1)];
        _size = size;
    }

    /// <summary>Whether records are refused for lack of disk space.</summary>
    public bool IsShort => _isShort;

    public bool IsKept => _size > 0;

    /// <summary>The bytes that consumers' progress may still take, as last measured. Zero without a reserve.</summary>
    public long RoomForProgress => Volatile.Read(ref _spare);

    /// <summary>Leaders refuse joins, offset commits, acknowledgements and transaction markers too.</summary>
    public bool IsExhausted => _isShort && RoomForProgress == 0;

    /// <summary>
    /// The most that this broker's leaders may append ahead of the disk. Entries that not even the reserve can store
    /// would block the deletions after them. Other brokers' leaders write to this disk too.
    /// </summary>
    public long MaxBytesInFlight => IsKept ? (RoomForRecords / 4) + (Slice / 2) : long.MaxValue;

    /// <summary>On a full disk, coordinators roll at this size, so that compaction can return the space.</summary>
    internal long CoordinatorSegmentBytes => Math.Max(_size / 256, 4 << 10);

    /// <summary>
    /// The bytes of records that may still be written, as last measured; 0 while records are refused. Does not wait for
    /// writers.
    /// </summary>
    public long RoomForRecords => _file is null
        ? Math.Min(_files?.AvailableBytes(_directory) ?? long.MaxValue, MeasureOtherVolumes())
        : _isShort ? 0
        : Volatile.Read(ref _measured);

    /// <summary>The current size of the reserve file.</summary>
    public long Held
    {
        get
        {
            lock (_gate)
                return _file?.Length ?? 0;
        }
    }

    private long Slice => _size / Slices;

    /// <summary>The bytes that records may still use.</summary>
    private long Room => Left - _size - _headroom;

    private long Left => Math.Min(_free + _held, _freeElsewhere);

    private long LeastFree => Math.Min(_free, _freeElsewhere);

    /// <summary>DISK. Preallocates the reserve, or as much of it as fits.</summary>
    public static DiskReserve Open(IFileSystem files, string directory, long size) => Open(files, directory, size, 0);

    /// <summary>
    /// DISK. Also keeps <paramref name="headroom"/> more bytes free of records, without preallocating them.
    /// </summary>
    public static DiskReserve Open(IFileSystem files, string directory, long size, long headroom) =>
        Open(files, [directory], size, headroom);

    /// <summary>DISK. Refuses records when any of several volumes is short. The first holds the file.</summary>
    public static DiskReserve Open(IFileSystem files, IReadOnlyList<string> volumes, long size, long headroom)
    {
        var reserve = new DiskReserve(files, volumes, size, headroom);
        string path = Path.Combine(volumes[0], FileName);
        if (size == 0)
        {
            if (files.FileExists(path))
                files.DeleteFile(path);
            return reserve;
        }

        reserve._file = files.Open(path, FileMode.OpenOrCreate);
        if (reserve._file.Length > size)
            reserve._file.SetLength(size);
        reserve.Measure();
        while (reserve.TryTakeBack())
        {
        }

        reserve.Judge();
        return reserve;
    }

    /// <summary>DISK. Measures free space, and shrinks or regrows the file by a slice. Call it periodically.</summary>
    public void Look()
    {
        lock (_gate)
        {
            if (_file is null)
                return;
            Measure();
            GiveUpFor(Slice);
            TryTakeBack();
            Judge();
        }
    }

    /// <summary>DISK. Frees a slice for an essential write. False if even the reserve is exhausted.</summary>
    public bool EnsureSlice()
    {
        lock (_gate)
        {
            if (_file is null)
                return true;
            Measure();
            GiveUpFor(Slice);
            Judge();
            return _free >= Slice / 2;
        }
    }

    /// <summary>
    /// DISK. Whether this many bytes of records may be written. With <paramref name="fromReserve"/> they may use half
    /// of the reserve, because essential entries after them in their log cannot be written otherwise.
    /// </summary>
    public bool TryTake(long bytes, bool fromReserve)
    {
        lock (_gate)
        {
            using LockMeter.Hold hold = LockMeter.DiskReserve.Measure();
            if (_file is null)
                return true;

            // The margin is for what is written along with the records: indexes and directory entries.
            long wanted = bytes + (Slice / 2);
            _free -= bytes;
            _freeElsewhere -= bytes;
            if (_isShort || LeastFree < (Far * _size) + _headroom + wanted)
                Measure();
            Volatile.Write(ref _measured, Math.Max(0, Room));
            if (Room >= wanted && !_isShort)
                return true;

            _isShort = true;
            bool fits = fromReserve && Left - (_size / 2) >= wanted;
            GiveUpFor(fits ? wanted : Slice);
            return fits;
        }
    }

    /// <summary>DISK. Whether so many bytes of consumers' progress may be written.</summary>
    /// <param name="freesSpace">The write is needed to delete or compact records, and may go deeper.</param>
    public bool TryTakeForProgress(long bytes, bool freesSpace) =>
        TryTakeAbove((2 * Slice) + (freesSpace ? 0 : Slice / 2), bytes);

    /// <summary>DISK. Whether a checkpoint may be written. One that fits into a slice is an essential write.</summary>
    internal bool TryTakeForCheckpoint(long bytes) => TryTakeForProgress(bytes, freesSpace: true) || bytes <= Slice;

    /// <summary>
    /// DISK. Whether so many bytes of a file that replaces segments may be written. No other limited write goes as
    /// deep, so a rewrite always has a slice.
    /// </summary>
    internal bool TryTakeForRewrite(long bytes) => TryTakeAbove(Slice, bytes);

    /// <summary>
    /// DISK. How large a file that replaces segments should be at most. It leaves consumers their share if it can.
    /// Unlimited without a reserve.
    /// </summary>
    internal long MeasureRoomForRewrite()
    {
        lock (_gate)
        {
            if (_file is null)
                return long.MaxValue;
            Measure();
            return Math.Max(0, Math.Max(Left - (_size / 2), (Left - Slice) / 2));
        }
    }

    /// <summary>DISK. The bytes of records, or of progress, that may be written before any is refused.</summary>
    internal long MeasureRoom(bool forProgress)
    {
        lock (_gate)
        {
            if (_file is null)
                return RoomForRecords;
            Measure();
            Judge();
            return forProgress ? RoomForProgress : Math.Max(0, RoomForRecords - Slice);
        }
    }

    public void Dispose()
    {
        lock (_gate)
            _file?.Dispose();
    }

    private bool TryTakeAbove(long floor, long bytes)
    {
        lock (_gate)
        {
            using LockMeter.Hold hold = LockMeter.DiskReserve.Measure();
            if (_file is null)
                return true;

            _free -= bytes;
            _freeElsewhere -= bytes;
            if (!_isShort && LeastFree >= (Far * _size) + _headroom)
                return true;

            Measure();
            bool fits = Left - bytes >= floor;
            GiveUpFor(fits ? bytes + Slice : Slice);
            Judge();
            return fits;
        }
    }

    private void Measure() =>
        (_free, _held, _freeElsewhere) = (_files!.AvailableBytes(_directory), _file!.Length, MeasureOtherVolumes());

    private long MeasureOtherVolumes()
    {
        long least = long.MaxValue;
        foreach (string volume in _otherVolumes)
        {
            // The operator may have removed the link of a deleted topic.
            if (_files!.DirectoryExists(volume))
                least = Math.Min(least, _files.AvailableBytes(volume));
        }

        return least;
    }

    // Hysteresis: accepting records again takes one more slice, so that the state does not flap.
    private void Judge()
    {
        _isShort = Room < (_isShort ? 2 * Slice : Slice);
        Volatile.Write(ref _measured, Math.Max(0, Room));
        Volatile.Write(ref _spare, Math.Max(0, Left - (3 * Slice)));
    }

    private void GiveUpFor(long wanted)
    {
        while (_free < wanted && _file!.Length > 0)
        {
            _file.SetLength(Math.Max(0, _file.Length - Slice));

            // Otherwise a power loss could give the file back space that other files have taken.
            _file.FlushWithMetadata();
            Measure();
        }
    }

    private bool TryTakeBack()
    {
        long held = _file!.Length;
        long more = Math.Min(Slice, _size - held);
        if (more == 0 || _free < more + (2 * Slice))
            return false;

        try
        {
            byte[] zeros = new byte[Math.Min(more, WrittenAtOnce)];
            for (long at = 0; at < more; at += zeros.Length)
                _file.Write(zeros.AsSpan(0, (int)Math.Min(zeros.Length, more - at)), held + at);
        }
        catch (StorageFullException)
        {
            _file.SetLength(held);
            Measure();
            return false;
        }

        Measure();
        return true;
    }
}
