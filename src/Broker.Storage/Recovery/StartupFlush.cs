using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// One flush of the file system that makes the previous process's file names and truncations durable, so that the
/// recovery of an intact log needs no flush of its own. Thread-safe.
/// </summary>
internal sealed class StartupFlush
{
    private readonly HashSet<PartitionId> _unopened = [];

    /// <summary>Call before any log opens. Skips the flush if there are so few logs that theirs are cheaper.</summary>
    public static StartupFlush Run(IFileSystem files, string root, IReadOnlyCollection<PartitionId> logs)
    {
        var flush = new StartupFlush();
        if (logs.Count > FlushPlanner.MostFlushedSingly)
        {
            files.FlushFileSystem(root);
            flush._unopened.UnionWith(logs);
        }

        return flush;
    }

    /// <summary>Whether the flush covers the log as it is now, which holds only the first time it is opened.</summary>
    internal bool TryClaim(PartitionId log)
    {
        lock (_unopened)
            return _unopened.Remove(log);
    }
}
