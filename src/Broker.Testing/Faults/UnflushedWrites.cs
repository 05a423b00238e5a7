using Broker.Storage;

namespace Broker.Testing.Faults;

/// <summary>
/// What a power loss would take from a broker's files. Writes reach the real files at once; this keeps what is needed
/// to undo those since each file's last flush: its length, and the pages that were overwritten. Creations, renames,
/// deletions and truncations count as durable at once, which is one of the outcomes on a real disk. Thread-safe.
/// </summary>
internal sealed class UnflushedWrites
{
    private readonly Dictionary<string, TrackedFile> _files = new(StringComparer.Ordinal);

    /// <summary>All handles of a file share one result, which follows the file through renames.</summary>
    public TrackedFile Track(string path)
    {
        lock (_files)
            return _files.TryGetValue(path, out TrackedFile? file) ? file : _files[path] = new TrackedFile();
    }

    public void Renamed(string from, string to)
    {
        lock (_files)
        {
            _files.Remove(to);
            foreach (string path in PathsAt(from))
            {
                _files.Remove(path, out TrackedFile? file);
                _files[to + path[from.Length..]] = file!;
            }
        }
    }

    public void Deleted(string path)
    {
        lock (_files)
            PathsAt(path).ForEach(deleted => _files.Remove(deleted));
    }

    public void FlushAll()
    {
        lock (_files)
        {
            foreach (TrackedFile file in _files.Values)
                file.Flush();
        }
    }

    /// <summary>Returns every file to its flushed contents. Nothing may write any more.</summary>
    public void Discard()
    {
        lock (_files)
        {
            foreach ((string path, TrackedFile file) in _files)
                file.Discard(path);
        }
    }

    private List<string> PathsAt(string path)
    {
        string directory = path + Path.DirectorySeparatorChar;
        return _files.ContainsKey(path)
            ? [path]
            : [.. _files.Keys.Where(file => file.StartsWith(directory, StringComparison.Ordinal))];
    }

    internal sealed class TrackedFile
    {
        private const int PageSize = 4096;

        private readonly Lock _gate = new();

        /// <summary>Null while nothing is unflushed.</summary>
        private long? _flushedLength;

        /// <summary>The flushed contents of overwritten pages, by position. An append needs none.</summary>
        private Dictionary<long, byte[]>? _pages;

        public void BeforeWrite(IFile file, long position, long end)
        {
            lock (_gate)
            {
                long flushed = _flushedLength ??= file.Length;
                if (position >= flushed)
                    return;

                _pages ??= [];
                for (long page = position - (position % PageSize); page < Math.Min(end, flushed); page += PageSize)
                {
                    if (_pages.ContainsKey(page))
                        continue;
                    byte[] bytes = new byte[Math.Min(PageSize, flushed - page)];
                    file.Read(bytes, page);
                    _pages.Add(page, bytes);
                }
            }
        }

        public void BeforeSetLength(IFile file, long length)
        {
            lock (_gate)
                _flushedLength = Math.Min(_flushedLength ?? file.Length, length);
        }

        /// <summary>Called when a flush begins: a kill waits for it, and it need not cover later writes.</summary>
        public void Flush()
        {
            lock (_gate)
                (_flushedLength, _pages) = (null, null);
        }

        public void Discard(string path)
        {
            lock (_gate)
            {
                if (_flushedLength is { } length && File.Exists(path))
                {
                    using var file = File.OpenHandle(
                        path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
                    foreach ((long position, byte[] bytes) in _pages ?? [])
                        RandomAccess.Write(file, bytes, position);
                    RandomAccess.SetLength(file, length);
                }

                (_flushedLength, _pages) = (null, null);
            }
        }
    }
}
