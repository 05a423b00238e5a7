namespace Broker.Storage;

/// <summary>
/// A broker's redo journal: one flush makes the small appends of many partitions durable. It owns the files, and gives
/// two to each disk loop's <see cref="JournalWriter"/>. See docs/design/storage.md.
/// </summary>
internal sealed class SharedJournal : IDisposable
{
    private const int InitialFileBytes = 256 << 10;
    private const int MinFileBytes = 4 * AlignedMemory.PageSize;
    private const int MaxFileBytes = 1 << 30;

    private readonly LogResources _resources;
    private readonly IJournalDirectory _directory;
    private readonly long _maxBytes;
    private readonly List<JournalWriter> _writers = [];
    private readonly List<JournalFile> _files = [];
    private readonly Lock _gate = new();
    private volatile bool _isStarted;
    private bool _isDisposed;
    private bool _hasWarned;

    private SharedJournal(LogResources resources, IJournalDirectory directory, long maxBytes)
    {
        _resources = resources;
        _directory = directory;
        _maxBytes = maxBytes;
    }

    /// <summary>Whether <see cref="Maintain"/> has set up the files, or removed those of a disabled journal.</summary>
    public bool IsStarted => _isStarted;

    public IReadOnlyList<JournalWriter> Writers => _writers;

    private IFileSystem FileSystem => _resources.FileSystem;

    private string JournalPath => JournalHeader.DirectoryIn(_directory.Root);

    /// <summary>
    /// Replays and empties the journal, if the directory has one. Call it after <see cref="PowerMark.Begin"/> and
    /// before any log is opened, moved or deleted.
    /// </summary>
    /// <param name="resources">What the logs share.</param>
    /// <param name="directory">The data directory.</param>
    /// <param name="maxBytes">The size that all files together may grow to; 0 disables the journal.</param>
    public static SharedJournal Open(LogResources resources, IJournalDirectory directory, long maxBytes)
    {
        var journal = new SharedJournal(resources, directory, maxBytes);
        try
        {
            journal.Recover();
            return journal;
        }
        catch
        {
            journal.Dispose();
            throw;
        }
    }

    /// <summary>Adds the writer of one disk loop, before the first <see cref="Maintain"/>.</summary>
    /// <param name="requestMaintenance">Schedules <see cref="Maintain"/>; must not block.</param>
    public JournalWriter AddWriter(Action requestMaintenance)
    {
        _writers.Add(new JournalWriter(_resources, _directory.Root, requestMaintenance));
        return _writers[^1];
    }

    /// <summary>DISK. <see cref="Start"/>, then <see cref="JournalWriter.Maintain"/> for all writers.</summary>
    public void Maintain()
    {
        Start();
        _writers.ForEach(writer => writer.Maintain());
    }

    /// <summary>DISK, in the background. Starts the journal if it can. Until then, writers accept nothing.</summary>
    public void Start()
    {
        lock (_gate)
        {
            if (!_isDisposed && !_isStarted)
                TryStart();
        }
    }

    /// <summary>Waits for <see cref="Maintain"/> and closes the files. Flushes nothing.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _writers.ForEach(writer => writer.Close());
            CloseFiles();
        }
    }

    private static int SectorsOf(long bytes) =>
        (int)(Math.Clamp(bytes, MinFileBytes, MaxFileBytes) / AlignedMemory.PageSize) * JournalSector.PerPage;

    private void Recover()
    {
        var contents = JournalContents.Read(FileSystem, _directory.Root, _directory.First, _directory.JournalFiles);
        new JournalReplay(_resources, _directory).Run(contents);
        if (contents.Problems.Count > 0)
        {
            _resources.Reserve.EnsureSlice();
            string kept = FileSystem.DirectoryExists(JournalPath)
                ? KeptDirectories.MoveDamaged(FileSystem, JournalPath)
                : "nothing";
            _resources.Logger.JournalCorrupt(string.Join("; ", contents.Problems), kept);
            _directory.SetJournalFiles(0);
            return;
        }

        // Files without blocks too: the sectors of a torn block must not become part of a later one.
        long next = contents.Headers.LastOrDefault().Generation + 1;
        foreach (JournalHeader header in contents.Headers)
        {
            _files.Add(JournalFile.Open(FileSystem, _directory.Root, header));
            _files[^1].Reset(next + (header.Number % 2), header.Sectors);
        }

        _files.Sort(static (left, right) => left.Header.Number.CompareTo(right.Header.Number));
    }

    private void TryStart()
    {
        int count = _maxBytes > 0 ? 2 * _writers.Count : 0;
        long fileBytes = _maxBytes / Math.Max(1, count);
        try
        {
            if (_files.Count != count)
                ReplaceFiles(count, SectorsOf(Math.Min(InitialFileBytes, fileBytes / 2)));
        }
        catch (StorageException error) when (error is not FlushFailedException)
        {
            CloseFiles();
            if (!_hasWarned)
                _resources.Logger.JournalUnavailable(error.Message);
            _hasWarned = true;
            return;
        }

        for (int i = 0; i < count; i += 2)
            _writers[i / 2].Start(_files[i], _files[i + 1], SectorsOf(fileBytes));
        _isStarted = true;
    }

    // The directory lists the files only while all of them are durable.
    private void ReplaceFiles(int count, int sectors)
    {
        CloseFiles();
        _directory.SetJournalFiles(0);
        if (FileSystem.DirectoryExists(JournalPath))
        {
            DirectoryContents.Delete(FileSystem, JournalPath);
            FileSystem.FlushDirectory(_directory.Root);
        }

        if (count == 0)
            return;
        if (!JournalWriter.HasSpaceFor(_resources, _directory.Root, count * sectors))
            throw new StorageFullException("the disk is almost full");

        KeptDirectories.Make(FileSystem, JournalPath);
        for (int number = 0; number < count; number++)
        {
            var header = new JournalHeader(_directory.First, number, 1 + (number % 2), sectors);
            JournalFile.Create(FileSystem, _directory.Root, header);
            _files.Add(JournalFile.Open(FileSystem, _directory.Root, header));
        }

        FileSystem.FlushDirectory(JournalPath);
        _directory.SetJournalFiles(count);
    }

    private void CloseFiles()
    {
        _files.ForEach(file => file.Dispose());
        _files.Clear();
    }
}
