using Broker.Storage;

namespace Broker.MetadataQuorum;

/// <summary>
/// The file operations that DotNext's log omits: flushing its directories, and truncating the log before entries are
/// overwritten. The checkpoint's layout (version 1: version, commit index, last index) is that of DotNext 6.12.
/// </summary>
internal sealed class LogFiles(IFileSystem files, string directory, TimeProvider time, DiskActivity? activity = null)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly string[] _directories =
        [directory, Path.Combine(directory, "metadata"), Path.Combine(directory, "data")];

    private readonly IReadOnlyList<string>[] _names = [[], [], []];
    private (long Committed, long Last)? _cut;

    /// <summary>Called when a term, vote or promise cannot be written. The broker must stop.</summary>
    public Action<Exception> Failed { get; init; } = _ => { };

    private string State => Path.Combine(directory, TermAndVote.FileName);

    private string Checkpoint => Path.Combine(directory, LogBounds.FileName);

    /// <summary>Whether a log was created here: its checkpoint and state files exist.</summary>
    public bool Exist => files.FileExists(Checkpoint) && files.FileExists(State);

    /// <summary>Creates the files of an empty DotNext log, durably.</summary>
    public void Create()
    {
        foreach (string made in _directories.Skip(1))
        {
            files.CreateDirectory(made);
        }

        files.Open(Checkpoint, FileMode.CreateNew).Dispose();
        files.Open(State, FileMode.CreateNew).Dispose();
        FlushNames();
    }

    /// <summary>
    /// Rewrites and flushes the log bounds, term and vote; call before the log is opened. After a failed flush, the
    /// page cache may hold data that never reached the disk, and DotNext treats what it reads as durable. Entries need
    /// no rewrite, because DotNext flushes them before it writes the bounds that include them.
    /// </summary>
    public void WriteAgain()
    {
        foreach (string path in (string[])[Checkpoint, State])
        {
            if (files.FileExists(path))
            {
                using IFile file = files.Open(path, FileMode.Open);
                byte[] bytes = new byte[file.Length];
                int read = file.Read(bytes, 0);
                file.Write(bytes.AsSpan(0, read), 0);
                file.FlushWithMetadata();
            }
        }
    }

    /// <summary>Reports a flush by DotNext, which bypasses the file system, until the result is disposed.</summary>
    public IDisposable? TrackFlush() => activity?.Begin(DiskOperationKind.Flush, directory);

    /// <summary>Makes the names of new files durable. A deleted file may reappear, which is harmless.</summary>
    public void FlushNames()
    {
        for (int i = 0; i < _directories.Length; i++)
        {
            IReadOnlyList<string> names = files.ListFiles(_directories[i]);
            if (!names.SequenceEqual(_names[i]))
            {
                files.FlushDirectory(_directories[i]);
                _names[i] = names;
            }
        }
    }

    /// <summary>Truncates the log on disk from <paramref name="index"/> on. The whole log must be flushed.</summary>
    public async ValueTask CutAsync(long index, long last, long committed, CancellationToken token)
    {
        // DotNext writes the checkpoint shortly after a commit, and that write must not follow ours. No write is
        // pending if the file is as the last truncation left it, because the append after that was cancelled.
        long since = time.GetTimestamp();
        while (ReadCheckpoint() is var now && now != (committed, last) && (now != _cut || now.Committed != committed))
        {
            if (time.GetElapsedTime(since) > Patience)
            {
                throw new StorageException($"{Checkpoint} did not stabilize at {committed}, {last}");
            }

            await Task.Delay(Pause, time, token);
        }

        WholeFile.Overwrite(files, Checkpoint, new LogBounds(committed, index - 1).Encode());
        _cut = (committed, index - 1);
    }

    /// <summary>Call once, after the log has been opened with these bounds.</summary>
    public PromiseStore OpenPromises(LogBounds bounds)
    {
        // DotNext raises both bounds to the snapshot's index without writing them, and a cut waits to see them.
        var promises = new PromiseStore(files, directory, bounds, Failed);
        if (LogBounds.Decode(WholeFile.Read(files, Checkpoint)).GetValueOrDefault() != bounds)
            WholeFile.Overwrite(files, Checkpoint, bounds.Encode());
        return promises;
    }

    private (long Committed, long Last) ReadCheckpoint() =>
        LogBounds.Decode(WholeFile.Read(files, Checkpoint)) is { } bounds
            ? (bounds.Committed, bounds.Last)
            : throw new StorageException($"{Checkpoint} has an unsupported version");
}
