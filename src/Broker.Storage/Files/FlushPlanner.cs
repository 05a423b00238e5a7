namespace Broker.Storage;

/// <summary>
/// Makes a round of writes durable in the cheapest way: a few files in parallel, or many with one syncfs per volume.
/// Belongs to one disk loop. A failure is fatal, see <see cref="FlushFailedException"/>.
/// </summary>
internal sealed class FlushPlanner
{
    /// <summary>With more files than this, one syncfs is faster than flushing each (docs/design/storage.md).</summary>
    public const int MostFlushedSingly = 24;

    private readonly IFileSystem _fileSystem;
    private readonly string _root;
    private readonly HashSet<IFile> _seen = [];
    private readonly HashSet<string> _seenDirectories = new(StringComparer.Ordinal);
    private readonly List<IFile> _files = [];
    private readonly List<string> _directories = [];
    private JournalWriter? _journal;

    /// <param name="fileSystem">Where to flush.</param>
    /// <param name="root">The data directory.</param>
    public FlushPlanner(IFileSystem fileSystem, string root)
    {
        _fileSystem = fileSystem;
        _root = root;
    }

    public int FileCount => _files.Count;

    public void Add(IFile file)
    {
        if (_seen.Add(file))
            _files.Add(file);
    }

    /// <summary>A directory in which something was created, renamed or deleted.</summary>
    public void AddDirectory(string path)
    {
        if (_seenDirectories.Add(path))
            _directories.Add(path);
    }

    /// <summary>The disk loop's journal: its pending records are written as one block and flushed too.</summary>
    internal void Add(JournalWriter journal) => _journal = journal;

    public void Flush()
    {
        if (_journal?.WriteBlock() is { } block)
            _files.Add(block);

        bool isMany = _files.Count + _directories.Count > MostFlushedSingly;
        if (isMany)
            _fileSystem.FlushFileSystem(_root);

        // After a syncfs these flushes have nothing to write, and only collect each file's error.
        if (!isMany || _fileSystem.HidesWriteErrors)
        {
            if (_files.Count > 0)
                _fileSystem.FlushFiles(_files);
            foreach (string directory in _directories)
                _fileSystem.FlushDirectory(directory);
        }

        _seen.Clear();
        _seenDirectories.Clear();
        _files.Clear();
        _directories.Clear();
    }
}
