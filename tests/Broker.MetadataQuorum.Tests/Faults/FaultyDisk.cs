using Broker.Storage;

namespace Broker.MetadataQuorum.Tests;

/// <summary>
/// A real directory that can hang, fill up, or end its process before any operation. DotNext writes its entries past
/// this class, but each append is preceded and followed by operations here.
/// </summary>
internal sealed class FaultyDisk(Action step) : IFileSystem, IDisposable
{
    private readonly PosixFileSystem _inner = new();
    private readonly ManualResetEventSlim _responds = new(initialState: true);
    private volatile bool _isFull;
    private int _blocked;
    private int _refusals;

    public bool IsFull
    {
        get => _isFull;
        set => _isFull = value;
    }

    public bool IsHung
    {
        get => !_responds.IsSet;
        set => (value ? _responds.Reset : (Action)_responds.Set)();
    }

    /// <summary>How long each flush of a file takes.</summary>
    public TimeSpan FlushTime { get; set; }

    /// <summary>The operations that wait because the disk hangs.</summary>
    public int Blocked => Volatile.Read(ref _blocked);

    /// <summary>How often the disk has reported that it is full.</summary>
    public int Refusals => Volatile.Read(ref _refusals);

    private PosixFileSystem Next
    {
        get
        {
            Step();
            return _inner;
        }
    }

    public IFile Open(string path, FileMode mode) => new FaultyFile(Next.Open(path, mode), this);

    public bool FileExists(string path) => Next.FileExists(path);

    public bool DirectoryExists(string path) => Next.DirectoryExists(path);

    public void CreateDirectory(string path) => Next.CreateDirectory(path);

    public IReadOnlyList<string> ListFiles(string directory) => Next.ListFiles(directory);

    public IReadOnlyList<string> ListDirectories(string directory) => Next.ListDirectories(directory);

    public void Rename(string from, string to) => Next.Rename(from, to);

    public void DeleteFile(string path) => Next.DeleteFile(path);

    public void DeleteDirectory(string path) => Next.DeleteDirectory(path);

    // No test here cuts the power, so a flush is only a step.
    public void FlushDirectory(string path) => Step();

    public void FlushFiles(IReadOnlyList<IFile> files) => Step();

    public void FlushFileSystem(string path) => Step();

    public long AvailableBytes(string path)
    {
        Step();
        return Refuses() ? 0 : TotalBytes(path);
    }

    public long TotalBytes(string path) => 1L << 40;

    public IDisposable? TryLock(string path) => Next.TryLock(path);

    public void Dispose() => _inner.Dispose();

    private bool Refuses() => IsFull && Interlocked.Increment(ref _refusals) > 0;

    private void Step()
    {
        if (IsHung)
        {
            Interlocked.Increment(ref _blocked);
            _responds.Wait();
            Interlocked.Decrement(ref _blocked);
        }

        step();
    }

    private sealed class FaultyFile(IFile inner, FaultyDisk disk) : IFile
    {
        public long Length => inner.Length;

        public int Read(Span<byte> into, long position) => inner.Read(into, position);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            disk.Step();
            if (position + bytes.Length > inner.Length && disk.Refuses())
                throw new StorageFullException("The disk is full.");
            inner.Write(bytes, position);
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position) =>
            Write(pieces.SelectMany(piece => piece.ToArray()).ToArray(), position);

        public void SetLength(long length) => inner.SetLength(length);

        public void Flush()
        {
            disk.Step();
            if (disk.FlushTime > TimeSpan.Zero)
                Thread.Sleep(disk.FlushTime);
        }

        public void FlushWithMetadata() => Flush();

        public void DropCacheBehind(long from, long to) => inner.DropCacheBehind(from, to);

        public void Dispose() => inner.Dispose();
    }
}
