using Broker.Model;

namespace Broker.Storage;

/// <summary>Drops the batches that end at or before the log start offset, and leaves the rest unchanged.</summary>
internal sealed class DeletedPrefix(Offset logStart) : ICompactionPolicy
{
    public bool TryMap(in LogEntry entry) => entry.NextOffset <= logStart;

    public CompactionVerdict Clean(in LogEntry entry, bool isLast) => CompactionVerdict.Drop;

    public void Dispose()
    {
        // The policy holds no resources.
    }
}
