using System.Collections.Concurrent;

namespace Broker.Storage;

/// <summary>
/// A bounded LRU cache of the open files of all logs, which also closes files that stay idle. A leased file is never
/// closed, so files in use can exceed the bound. A writer keeps its lease until it has flushed, because a new handle
/// does not report the write-back errors of an earlier one. Thread-safe. Sharing a leased file takes no lock, and files
/// are opened and closed outside the lock.
/// </summary>
internal sealed class OpenFiles(IFileSystem fileSystem, int capacity = OpenFiles.DefaultCapacity) : IDisposable
{
    public const int DefaultCapacity = 1024;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, FileLease> _byPath = new(StringComparer.Ordinal);
    private readonly LinkedList<FileLease> _idle = new();
    private int _count;
    private long _sweeps;
    private long _forgets;

    /// <summary>With more files open than this, writers flush early so that theirs can be closed.</summary>
    public int Limit { get; init; } = int.MaxValue;

    public bool IsOverLimit => Count > Limit;

    public int Count => Volatile.Read(ref _count);

    /// <summary>Opens a file, or shares its open handle. Release it with <see cref="FileLease.Dispose"/>.</summary>
    internal FileLease Lease(string path, FileMode mode = FileMode.Open)
    {
        if (_byPath.TryGetValue(path, out FileLease? lease) && lease.TryAddHolders(1))
            return lease;

        long forgets;
        lock (_gate)
        {
            using LockMeter.Hold hold = LockMeter.OpenFiles.Measure();
            if (TryShare(path) is { } shared)
                return shared;
            forgets = _forgets;
        }

        IFile file = fileSystem.Open(path, mode);
        try
        {
            lock (_gate)
            {
                // After a Forget, the path may name another file than the one that was just opened.
                lease = TryShare(path) ?? Add(path, forgets == _forgets ? file : fileSystem.Open(path, mode));
            }
        }
        catch
        {
            file.Dispose();
            throw;
        }

        if (lease.File != file)
            file.Dispose();
        CloseExcess();
        return lease;
    }

    /// <summary>Call after a deletion or rename. Existing leases stay valid; the next lease reopens the path.</summary>
    internal void Forget(string path)
    {
        FileLease? lease;
        lock (_gate)
        {
            _forgets++;
            if (!_byPath.TryRemove(path, out lease))
                return;
            _count--;
            lease.IsForgotten = true;
            if (lease.Holders > 0)
                return;
            _idle.Remove(lease.Place);
        }

        lease.File.Dispose();
    }

    /// <summary>Calls <see cref="Forget"/> for all files under a directory that was removed.</summary>
    public void ForgetBelow(string directory)
    {
        lock (_gate)
            _forgets++;
        string prefix = directory + Path.DirectorySeparatorChar;
        foreach (string path in _byPath.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
            .Order(StringComparer.Ordinal))
        {
            Forget(path);
        }
    }

    internal void GiveBack(FileLease lease)
    {
        if (lease.TryAddHolders(-1))
            return;

        bool isForgotten;
        lock (_gate)
        {
            using LockMeter.Hold hold = LockMeter.OpenFiles.Measure();
            if (lease.AddHolders(-1) > 0)
                return;
            isForgotten = lease.IsForgotten;
            lease.IdleSince = _sweeps;
            if (!isForgotten)
                _idle.AddLast(lease.Place);
        }

        if (isForgotten)
            lease.File.Dispose();
        else
            CloseExcess();
    }

    /// <summary>DISK. Closes the files that have not been used since the previous call.</summary>
    public void CloseUnused()
    {
        long sweep;
        lock (_gate)
            sweep = _sweeps++;
        while (TryTakeOldest(idleBefore: sweep) is { } file)
            file.Dispose();
    }

    public void Dispose()
    {
        lock (_gate)
        {
            foreach (FileLease lease in _byPath.Values)
                lease.File.Dispose();
            _byPath.Clear();
            _idle.Clear();
            _count = 0;
        }
    }

    private FileLease? TryShare(string path)
    {
        if (_byPath.TryGetValue(path, out FileLease? lease) && lease.AddHolders(1) == 1)
            _idle.Remove(lease.Place);
        return lease;
    }

    private FileLease Add(string path, IFile file)
    {
        var lease = new FileLease(this, path, file);
        lease.AddHolders(1);
        _byPath[path] = lease;
        _count++;
        return lease;
    }

    private void CloseExcess()
    {
        while (Count > capacity && TryTakeOldest(idleBefore: 0) is { } file)
            file.Dispose();
    }

    /// <summary>Removes the longest unused file, if there are too many or it became idle before that sweep.</summary>
    private IFile? TryTakeOldest(long idleBefore)
    {
        lock (_gate)
        {
            if (_idle.First?.Value is not { } oldest || (_count <= capacity && oldest.IdleSince >= idleBefore))
                return null;
            _idle.RemoveFirst();
            _byPath.TryRemove(oldest.Path, out _);
            _count--;
            return oldest.File;
        }
    }
}
