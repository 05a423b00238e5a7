using Broker.Model;

namespace Broker.Storage;

/// <content>Keeps entries that a backup is reading.</content>
public sealed partial class PartitionLog
{
    private long _keptFrom = -1;

    /// <summary>
    /// Any thread. Segments with entries from here on are not deleted, even below the log start. Null if nothing is
    /// kept, and while the disk is full: local writes matter more than one backup.
    /// </summary>
    public LogIndex? KeptFrom
    {
        get => Volatile.Read(ref _keptFrom) is >= 0 and long index && !_resources.Reserve.IsShort
            ? new LogIndex(index)
            : null;
        set => Volatile.Write(ref _keptFrom, value?.Value ?? -1);
    }
}
