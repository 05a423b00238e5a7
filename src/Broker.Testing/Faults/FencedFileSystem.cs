using Broker.Storage;

namespace Broker.Testing.Faults;

/// <summary>
/// The disk of one run of a broker. Threads of a killed broker live on for a moment in the test process; after
/// <see cref="FenceAsync"/> they can no longer change the files that the next run opens.
/// </summary>
internal sealed class FencedFileSystem(IFileSystem inner) : IFileSystem
{
    private readonly TaskCompletionSource _idle = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _inFlight;
    private bool _fenced;

    /// <summary>Rejects further changes, and completes when those in flight have finished.</summary>
    public Task FenceAsync()
    {
        Interlocked.Increment(ref _inFlight);
        Volatile.Write(ref _fenced, true);
        Exit();
        return _idle.Task;
    }

    public IFile Open(string path, FileMode mode)
    {
        using (Enter())
            return new FencedFile(this, inner.Open(path, mode));
    }

    public IFile OpenUnbuffered(string path)
    {
        using (Enter())
            return new FencedFile(this, inner.OpenUnbuffered(path));
    }

    public bool FileExists(string path) => inner.FileExists(path);

    public long? LastWriteTime(string path) => inner.LastWriteTime(path);

    public bool DirectoryExists(string path) => inner.DirectoryExists(path);

    public IReadOnlyList<string> ListFiles(string directory) => inner.ListFiles(directory);

    public IReadOnlyList<string> ListDirectories(string directory) => inner.ListDirectories(directory);

    public ulong? VolumeOf(string path) => inner.VolumeOf(path);

    public bool IsLinkOrMount(string directory) => inner.IsLinkOrMount(directory);

    public long AvailableBytes(string path) => inner.AvailableBytes(path);

    public long TotalBytes(string path) => inner.TotalBytes(path);

    public IDisposable? TryLock(string path) => inner.TryLock(path);

    public void CreateDirectory(string path) => Change(() => inner.CreateDirectory(path));

    public void Rename(string from, string to) => Change(() => inner.Rename(from, to));

    public void DeleteFile(string path) => Change(() => inner.DeleteFile(path));

    public void DeleteDirectory(string path) => Change(() => inner.DeleteDirectory(path));

    public void FlushDirectory(string path) => Change(() => inner.FlushDirectory(path));

    public void FlushFiles(IReadOnlyList<IFile> files) => Change(() => inner.FlushFiles(files));

    public void FlushFileSystem(string path) => Change(() => inner.FlushFileSystem(path));

    private void Change(Action change)
    {
        using (Enter())
            change();
    }

    private Scope Enter()
    {
        Interlocked.Increment(ref _inFlight);
        if (!Volatile.Read(ref _fenced))
            return new Scope(this);

        Exit();
        throw new FlushFailedException("The broker was killed.");
    }

    private void Exit()
    {
        if (Interlocked.Decrement(ref _inFlight) == 0 && Volatile.Read(ref _fenced))
            _idle.TrySetResult();
    }

    private readonly struct Scope(FencedFileSystem files) : IDisposable
    {
        public void Dispose() => files.Exit();
    }

    private sealed class FencedFile(FencedFileSystem files, IFile inner) : IFile
    {
        public long Length => inner.Length;

        public int Read(Span<byte> into, long position) => inner.Read(into, position);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            using (files.Enter())
                inner.Write(bytes, position);
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
        {
            using (files.Enter())
                inner.Write(pieces, position);
        }

        public void SetLength(long length) => files.Change(() => inner.SetLength(length));

        public void Flush() => files.Change(inner.Flush);

        public void FlushWithMetadata() => files.Change(inner.FlushWithMetadata);

        public void DropCacheBehind(long from, long to) => inner.DropCacheBehind(from, to);

        public void Dispose() => inner.Dispose();
    }
}
