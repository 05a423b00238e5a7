using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Storage;
using Microsoft.Win32.SafeHandles;

namespace Broker.Tiering.Stores.External;

/// <summary>
/// One file per object, under a directory that several processes may share. An object is flushed under a temporary
/// name and then renamed. Every call has a thread of its own, so a hung mount cannot block the thread pool.
/// </summary>
/// <param name="host">The prefix of the host's configuration files; empty except in tests.</param>
internal sealed class DirectoryStore(StoreLocation location, string host = "") : ExternalStore(location)
{
    private const int MaxThreads = 16;

    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromHours(1);
    private static readonly TimeSpan DisposeTimeout = TimeSpan.FromSeconds(10);

    private static readonly string[] OwnNames = [".tmp", ".lock", "backup", "owner", "sites", "tiered", "topics"];

    private readonly string _root = location.Prefix;
    private readonly Lazy<string?> _mountPoint = new(() => MountTable.MountPointOf(location.Prefix, host));
    private readonly PosixFileSystem _files = new();
    private readonly Turns _threads = new(MaxThreads);
    private int _running;
    private int _isDisposed;
    private volatile bool _hasSeenRoot;
    private volatile bool _isPrepared;
    private volatile FileOwner? _owner;
    private volatile bool _isShared;

    // The directories that a privileged process has created for the store itself, innermost first.
    private volatile string[] _created = [];

    private string Temporary => Path.Combine(_root, ".tmp");

    private string LockPath => Path.Combine(_root, ".lock");

    /// <summary>Waits for the calls in flight, so that the directory can be deleted afterwards.</summary>
    public override void Dispose()
    {
        bool isFirst = Interlocked.Exchange(ref _isDisposed, 1) == 0;
        if (SpinWait.SpinUntil(() => Volatile.Read(ref _running) == 0, DisposeTimeout) && isFirst)
        {
            RemoveIfUnused();
            _files.Dispose();
        }
    }

    protected override Task WriteAsync(
        string key, ReadOnlyMemory<byte> data, bool onlyIfAbsent, CancellationToken cancellation) =>
        RunAsync(() => Write(key, data.Span, onlyIfAbsent, cancellation), cancellation);

    protected override Task ReadAsync(
        string key, long offset, int? length, Func<long, Memory<byte>> allocate, CancellationToken cancellation) =>
        RunAsync(() => Read(key, offset, length, allocate), cancellation);

    protected override Task<ObjectInfo> DescribeAsync(string key, CancellationToken cancellation) => RunAsync(
        () =>
        {
            using SafeFileHandle file = Open(key);
            return new ObjectInfo(key, RandomAccess.GetLength(file), File.GetLastWriteTimeUtc(file));
        },
        cancellation);

    protected override Task<ObjectPage> ListPageAsync(
        string prefix, string? pageToken, CancellationToken cancellation) => RunAsync(
        () =>
        {
            ObjectPage page = ObjectPage.Of(Walk(prefix[..(prefix.LastIndexOf('/') + 1)], prefix, pageToken ?? ""));
            CheckRoot();
            return page;
        },
        cancellation);

    protected override Task RemoveAsync(string key, CancellationToken cancellation) =>
        RunAsync(() => Remove(key, cancellation), cancellation);

    protected override StoreResult? Explain(StoreOperation operation, Exception failure) =>
        failure is UnauthorizedAccessException || failure.InnerException is UnauthorizedAccessException
            ? new StoreResult(StoreStatus.Denied, failure.Message)
            : null;

    private async Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellation)
    {
        using var turn = await _threads.EnterAsync(cancellation);
        const TaskCreationOptions OwnThread =
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously;
        return await Task.Factory.StartNew(() => Run(work), cancellation, OwnThread, TaskScheduler.Default);
    }

    private T Run<T>(Func<T> work)
    {
        Interlocked.Increment(ref _running);
        try
        {
            ObjectDisposedException.ThrowIf(Volatile.Read(ref _isDisposed) != 0, this);
            CheckRoot();
            return work();
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    /// <summary>The first write creates the directory. One that disappears later is an outage.</summary>
    private void CheckRoot()
    {
        // Objects in the empty mount point would reach no other host, and the share would hide them later.
        if (_mountPoint.Value is { } known && !MountTable.IsMounted(known)
            && MountTable.FindUnmounted(_root, host) is { } share)
        {
            throw Failure(
                StoreStatus.Unavailable, $"{share} is not mounted. Mount it, or remove its fstab entry or mount unit");
        }

        bool wasSeen = _hasSeenRoot;
        if (Directory.Exists(_root))
            _hasSeenRoot = true;
        else if (wasSeen || File.Exists(_root))
            throw Failure(StoreStatus.Unavailable, $"{_root} is not a directory, or is not mounted");
    }

    private bool Write(string key, ReadOnlySpan<byte> data, bool onlyIfAbsent, CancellationToken cancellation)
    {
        Prepare();
        string temporary = Path.Combine(Temporary, Guid.NewGuid().ToString("N"));
        try
        {
            using (IFile file = _files.Open(temporary, FileMode.CreateNew))
            {
                file.Write(data, 0);
                file.Flush();
                file.DropCacheBehind(0, data.Length);
            }

            Adopt(temporary);
            bool isWritten = Publish(temporary, Path.Combine(_root, key), onlyIfAbsent, cancellation);

            // Also if the object existed: its writer may have stopped before it flushed the name.
            for (string? parent = key; (parent = Path.GetDirectoryName(parent)) is not null;)
                _files.FlushDirectory(Path.Combine(_root, parent));
            return isWritten ? true : throw Failure(StoreStatus.AlreadyExists, "the object exists");
        }
        finally
        {
            File.Delete(temporary);
        }
    }

    // File.Move cannot refuse an existing target atomically, and a directory must not be pruned in between.
    private bool Publish(string temporary, string path, bool onlyIfAbsent, CancellationToken cancellation)
    {
        using IDisposable held = LockNames(cancellation);
        if (onlyIfAbsent && File.Exists(path))
            return false;

        CreateDirectories(Path.GetDirectoryName(path)!);
        _files.Rename(temporary, path);
        return true;
    }

    private IDisposable LockNames(CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            if (_files.TryLock(LockPath) is { } held)
            {
                Adopt(LockPath);
                return held;
            }

            Thread.Sleep(1);
        }
    }

    private void Prepare()
    {
        if (_isPrepared && Directory.Exists(Temporary))
            return;

        // Root may own a directory that the broker can write to. The broker then owns what it has created there.
        _owner = FileOwner.Inherited(_root) ?? FileOwner.Inherited(Temporary);
        string existing = _root;
        while (!Directory.Exists(existing) && Path.GetDirectoryName(existing) is { } parent)
            existing = parent;
        _isShared = PrivateFiles.IsShared(existing);
        string[] created = CreateDirectories(Temporary);
        _files.Restrict(_root, OwnNames.Contains);
        _hasSeenRoot = true;
        if (Environment.IsPrivilegedProcess && created.Length > 0)
            _created = created;
        foreach (string directory in created.Skip(1))
            _files.FlushDirectory(Path.GetDirectoryName(directory)!);
        foreach (FileInfo file in new DirectoryInfo(Temporary).GetFiles())
        {
            if (file.Exists && DateTime.UtcNow - file.LastWriteTimeUtc > AbandonedAfter)
                file.Delete();
        }

        _isPrepared = true;
    }

    /// <summary>Returns those that were missing, innermost first.</summary>
    private string[] CreateDirectories(string path)
    {
        List<string> missing = [];
        for (string? each = path; each is not null && !Directory.Exists(each); each = Path.GetDirectoryName(each))
            missing.Add(each);
        foreach (string each in Enumerable.Reverse(missing))
        {
            PrivateFiles.CreateDirectory(each);
            Adopt(each);
        }

        return [.. missing];
    }

    /// <summary>Gives a new entry to the store's owner, and to its group if brokers share the store by that.</summary>
    private void Adopt(string path)
    {
        if (_isShared)
            PrivateFiles.Share(path);
        _owner?.Give(path);
    }

    // The directory may belong to root and admit the broker through its group, so no new owner would help.
    private void RemoveIfUnused()
    {
        try
        {
            if (_created.Length == 0 || EntriesOf("").Any(entry => entry.Name[0] != '.' && entry.Name != "lost+found"))
                return;

            // Fails while another process is writing.
            Directory.Delete(Temporary);
            File.Delete(LockPath);
            Array.ForEach(_created[1..], Directory.Delete);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The store is in use after all, or gone.
        }
    }

    private int Read(string key, long offset, int? length, Func<long, Memory<byte>> allocate)
    {
        using SafeFileHandle file = Open(key);
        Span<byte> bytes =
            allocate(Math.Clamp(RandomAccess.GetLength(file) - offset, 0, length ?? long.MaxValue)).Span;
        for (int done = 0; done < bytes.Length;)
        {
            int read = RandomAccess.Read(file, bytes[done..], offset + done);
            done += read > 0 ? read : throw new EndOfStreamException("the file became shorter");
        }

        return bytes.Length;
    }

    private SafeFileHandle Open(string key)
    {
        try
        {
            return File.OpenHandle(Path.Combine(_root, key), share: FileShare.ReadWrite | FileShare.Delete);
        }
        catch (IOException failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
        {
            CheckRoot();
            throw Failure(StoreStatus.NotFound, "no such object");
        }
    }

    /// <param name="directory">Empty, or a key prefix that ends with a slash.</param>
    private IEnumerable<ObjectInfo> Walk(string directory, string prefix, string after)
    {
        IEnumerable<(string Key, FileSystemInfo Entry)> entries = EntriesOf(directory)
            .Select(entry => (Key: directory + entry.Name + (entry is DirectoryInfo ? "/" : ""), Entry: entry))
            .Where(each => each.Entry.Name[0] != '.' && each.Key.StartsWith(prefix, StringComparison.Ordinal))
            .OrderBy(each => each.Key, StringComparer.Ordinal);
        foreach ((string key, FileSystemInfo entry) in entries)
        {
            bool isAfter = string.CompareOrdinal(key, after) > 0;
            if (entry is FileInfo file)
            {
                if (isAfter && new FileInfo(file.FullName) is { Exists: true } found)
                    yield return new ObjectInfo(key, found.Length, found.LastWriteTimeUtc);
            }
            else if (isAfter || after.StartsWith(key, StringComparison.Ordinal))
            {
                foreach (ObjectInfo nested in Walk(key, prefix, after))
                    yield return nested;
            }
        }
    }

    private FileSystemInfo[] EntriesOf(string directory)
    {
        try
        {
            return new DirectoryInfo(Path.Combine(_root, directory)).GetFileSystemInfos();
        }
        catch (DirectoryNotFoundException)
        {
            CheckRoot();
            return [];
        }
    }

    // Not flushed: after a power loss an object may reappear, as an orphan.
    private bool Remove(string key, CancellationToken cancellation)
    {
        if (!_hasSeenRoot)
            return false;

        try
        {
            File.Delete(Path.Combine(_root, key));
        }
        catch (DirectoryNotFoundException)
        {
            CheckRoot();
            return false;
        }

        using IDisposable held = LockNames(cancellation);
        for (string? parent = key; (parent = Path.GetDirectoryName(parent)) is { Length: > 0 };)
        {
            string path = Path.Combine(_root, parent);
            if (!Directory.Exists(path) || Directory.EnumerateFileSystemEntries(path).Any())
                break;
            Directory.Delete(path);
        }

        return true;
    }
}
