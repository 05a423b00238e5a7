using System.Collections.Concurrent;

namespace Broker.Storage;

/// <summary>Replaces syncfs where there is none, by tracking the files with unflushed writes. Thread-safe.</summary>
/// <param name="flush">Flushes one file to disk.</param>
internal sealed class PortableFlusher(Action<IFile> flush)
{
    private readonly ConcurrentDictionary<IFile, long> _lastWrites = new();
    private long _writes;
    private volatile FlushFailedException? _failedOnClose;

    /// <summary>Call after the write has completed.</summary>
    public void MarkWritten(IFile file) => _lastWrites[file] = Interlocked.Increment(ref _writes);

    public void Flush(IFile file)
    {
        ThrowIfFailed();
        _lastWrites.TryGetValue(file, out long write);
        flush(file);

        // A write during the flush keeps the file in the set.
        _lastWrites.TryRemove(KeyValuePair.Create(file, write));
    }

    public void FlushAll()
    {
        foreach (IFile file in _lastWrites.Keys)
        {
            try
            {
                Flush(file);
            }
            catch (ObjectDisposedException)
            {
                // Another thread flushed and closed it.
            }
        }

        ThrowIfFailed();
    }

    /// <summary>Flushes a file that <see cref="FlushAll"/> will no longer reach. Later flushes report errors.</summary>
    public void BeforeClose(IFile file)
    {
        try
        {
            if (_lastWrites.ContainsKey(file))
                Flush(file);
        }
        catch (FlushFailedException failure)
        {
            _failedOnClose = failure;
        }

        _lastWrites.TryRemove(file, out _);
    }

    private void ThrowIfFailed()
    {
        if (_failedOnClose is { } failure)
            throw new FlushFailedException(failure.Message);
    }
}
