using Broker.Storage;

namespace Broker.Replication.Tests.Hosting;

/// <summary>
/// A real file system as one process sees it: its disk can be filled, its flushes can be made to fail, and it can be
/// taken away, so that threads of a broker that was killed touch no file under the one that is started after it. Votes
/// have their reserve.
/// </summary>
internal sealed class FaultyFileSystem(IFileSystem inner) : IFileSystem
{
    private volatile bool _isFull;
    private volatile bool _failsFlush;
    private int _isGone;
    private int _underWay;

    public bool IsFull
    {
        get => _isFull;
        set => _isFull = value;
    }

    public bool FailsFlush
    {
        get => _failsFlush;
        set => _failsFlush = value;
    }

    /// <summary>Gets the path of a file that is about to be flushed, and may block or throw.</summary>
    public Action<string>? BeforeFlush { get; set; }

    /// <summary>Gets the path of a directory that was just created, and may block.</summary>
    public Action<string>? DirectoryCreated { get; set; }

    public Action<string>? DirectoryFlushed { get; set; }

    /// <summary>When it completes, nothing that the process still does reaches a file.</summary>
    public Task TakeAwayAsync()
    {
        Interlocked.Exchange(ref _isGone, 1);
        return Eventually.BecomesTrue(() => Volatile.Read(ref _underWay) == 0);
    }

    public IFile Open(string path, FileMode mode) => Do(() => new FaultyFile(this, inner.Open(path, mode), path));

    public bool FileExists(string path) => Do(() => inner.FileExists(path));

    public bool DirectoryExists(string path) => Do(() => inner.DirectoryExists(path));

    public void CreateDirectory(string path)
    {
        Do(() => inner.CreateDirectory(path));
        DirectoryCreated?.Invoke(path);
    }

    public IReadOnlyList<string> ListFiles(string directory) => Do(() => inner.ListFiles(directory));

    public IReadOnlyList<string> ListDirectories(string directory) => Do(() => inner.ListDirectories(directory));

    public void Rename(string from, string to) => Do(() => inner.Rename(from, to));

    public void DeleteFile(string path) => Do(() => inner.DeleteFile(path));

    public void DeleteDirectory(string path) => Do(() => inner.DeleteDirectory(path));

    public void FlushDirectory(string path)
    {
        Do(() => inner.FlushDirectory(path));
        DirectoryFlushed?.Invoke(path);
    }

    public void FlushFiles(IReadOnlyList<IFile> files)
    {
        foreach (IFile file in files)
            file.Flush();
    }

    public void FlushFileSystem(string path) => Do(() =>
    {
        RefuseFlush();
        inner.FlushFileSystem(path);
    });

    public long AvailableBytes(string path) => inner.AvailableBytes(path);

    public long TotalBytes(string path) => inner.TotalBytes(path);

    public IDisposable? TryLock(string path) => inner.TryLock(path);

    internal void RefuseFlush()
    {
        if (FailsFlush)
            throw new FlushFailedException("the flush was made to fail");
    }

    internal void Do(Action act) => Do(() =>
    {
        act();
        return true;
    });

    private T Do<T>(Func<T> act)
    {
        Interlocked.Increment(ref _underWay);
        try
        {
            return Volatile.Read(ref _isGone) == 0
                ? act()
                : throw new FlushFailedException("the process has no files any more");
        }
        finally
        {
            Interlocked.Decrement(ref _underWay);
        }
    }
}
