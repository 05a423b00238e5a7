using Broker.Storage;

namespace Broker.Server.Tests.Node;

/// <summary>A real file system whose flushes can be made to fail.</summary>
internal sealed class FaultyFiles(IFileSystem inner) : IFileSystem
{
    private volatile string _failingIn = "";
    private volatile string? _failedPath;
    private volatile Hanging? _hang;
    private int _failing;
    private int _failed;
    private int _flushes;
    private int _afterFailure;

    public bool SupportsDirectReads => inner.SupportsDirectReads;

    /// <summary>How many flushes have failed.</summary>
    public int Failed => Volatile.Read(ref _failed);

    /// <summary>How often the file whose flush has failed was flushed again, alone or with its whole disk.</summary>
    public int AfterFailure => Volatile.Read(ref _afterFailure);

    /// <summary>How many flushes were begun.</summary>
    public int Flushes => Volatile.Read(ref _flushes);

    /// <summary>Overrides the free space at a path, unless it returns null.</summary>
    public Func<string, long?> FreeBytes { get; set; } = _ => null;

    /// <summary>So many of the next flushes of a path that contains this fail.</summary>
    public void FailFlushes(int count, string of = "")
    {
        _failingIn = of;
        Volatile.Write(ref _failing, count);
    }

    /// <summary>Blocks such operations on paths that contain the text, until the result is disposed.</summary>
    public IDisposable Hang(DiskOperationKind kind, string of) => _hang = new Hanging(kind, of);

    /// <summary>Makes the matching operations throw, until the result is disposed.</summary>
    public IDisposable Throw(DiskOperationKind kind, string of, Func<Exception> failure) =>
        _hang = new Hanging(kind, of, failure);

    public IFile Open(string path, FileMode mode)
    {
        _hang?.Pass(DiskOperationKind.Access, path);
        return new File(this, inner.Open(path, mode), path);
    }

    public bool FileExists(string path) => inner.FileExists(path);

    public bool DirectoryExists(string path) => inner.DirectoryExists(path);

    public void CreateDirectory(string path) => inner.CreateDirectory(path);

    public IReadOnlyList<string> ListFiles(string directory) => inner.ListFiles(directory);

    public IReadOnlyList<string> ListDirectories(string directory) => inner.ListDirectories(directory);

    public void Rename(string from, string to) => inner.Rename(from, to);

    public void DeleteFile(string path) => inner.DeleteFile(path);

    public void DeleteDirectory(string path) => inner.DeleteDirectory(path);

    public void FlushDirectory(string path)
    {
        Flushing(path);
        inner.FlushDirectory(path);
    }

    public void FlushFiles(IReadOnlyList<IFile> files)
    {
        foreach (IFile file in files)
            file.Flush();
    }

    public void FlushFileSystem(string path)
    {
        Flushing(path);
        inner.FlushFileSystem(path);
    }

    public ulong? VolumeOf(string path) => inner.VolumeOf(path);

    public bool IsLinkOrMount(string directory) => inner.IsLinkOrMount(directory);

    public long AvailableBytes(string path) => FreeBytes(path) ?? inner.AvailableBytes(path);

    public long TotalBytes(string path) => inner.TotalBytes(path);

    public IDisposable? TryLock(string path) => inner.TryLock(path);

    private void Flushing(string path)
    {
        _hang?.Pass(DiskOperationKind.Flush, path);
        Interlocked.Increment(ref _flushes);
        if (_failedPath?.StartsWith(path, StringComparison.Ordinal) == true)
            Interlocked.Increment(ref _afterFailure);
        if (!path.Contains(_failingIn, StringComparison.Ordinal) || Interlocked.Decrement(ref _failing) < 0)
            return;
        _failedPath = path;
        Interlocked.Increment(ref _failed);
        throw new FlushFailedException($"the flush of {path} was made to fail");
    }

    private sealed class Hanging(DiskOperationKind kind, string of, Func<Exception>? failure = null) : IDisposable
    {
        private volatile bool _isOver;

        // Sleeps like a system call. The thread pool would compensate for a thread that waits on a task.
        public void Pass(DiskOperationKind operation, string path)
        {
            while (!_isOver && operation == kind && path.Contains(of, StringComparison.Ordinal))
            {
                if (failure is not null)
                    throw failure();
                Thread.Sleep(10);
            }
        }

        public void Dispose() => _isOver = true;
    }

    private sealed class File(FaultyFiles system, IFile inner, string path) : IFile
    {
        public long Length => inner.Length;

        public int Read(Span<byte> into, long position)
        {
            system._hang?.Pass(DiskOperationKind.Read, path);
            return inner.Read(into, position);
        }

        public int ReadDirect(Span<byte> into, long position)
        {
            system._hang?.Pass(DiskOperationKind.Read, path);
            return inner.ReadDirect(into, position);
        }

        public bool IsCached(long from, long to) => inner.IsCached(from, to);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            system._hang?.Pass(DiskOperationKind.Write, path);
            inner.Write(bytes, position);
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
        {
            system._hang?.Pass(DiskOperationKind.Write, path);
            inner.Write(pieces, position);
        }

        public void SetLength(long length)
        {
            inner.SetLength(length);
        }

        public void Flush()
        {
            system.Flushing(path);
            inner.Flush();
        }

        public void FlushWithMetadata()
        {
            system.Flushing(path);
            inner.FlushWithMetadata();
        }

        public void DropCacheBehind(long from, long to) => inner.DropCacheBehind(from, to);

        public void Dispose() => inner.Dispose();
    }
}
