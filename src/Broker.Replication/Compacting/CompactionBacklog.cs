using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// The logs that are due for compaction. A log waits from when it is first due until a pass has covered the entries
/// that were due then, so partial and failed passes do not reset its age. Thread-safe.
/// </summary>
internal sealed class CompactionBacklog(TimeProvider time)
{
    private readonly Lock _gate = new();
    private Dictionary<PartitionId, DueLog> _due = [];

    /// <summary>The bytes of those logs that were never compacted.</summary>
    public long Bytes
    {
        get
        {
            lock (_gate)
                return _due.Values.Sum(static log => log.Bytes);
        }
    }

    /// <summary>The longest wait; zero without a backlog.</summary>
    public TimeSpan Age
    {
        get
        {
            lock (_gate)
                return _due.Count == 0 ? TimeSpan.Zero : time.GetElapsedTime(_due.Values.Min(static log => log.Since));
        }
    }

    public PartitionId[] DueFor(TimeSpan age)
    {
        lock (_gate)
            return [.. _due.Where(log => time.GetElapsedTime(log.Value.Since) >= age).Select(log => log.Key)];
    }

    /// <summary>Replaces the set of due logs.</summary>
    public void Update(IReadOnlyList<(PartitionId Id, CompactionNeed Need)> due)
    {
        lock (_gate)
        {
            _due = due.ToDictionary(log => log.Id, log => _due.TryGetValue(log.Id, out DueLog known)
                ? known with { Bytes = log.Need.DirtyBytes }
                : new DueLog(time.GetTimestamp(), log.Need.UpTo, log.Need.DirtyBytes));
        }
    }

    public void Compacted(PartitionId id, LogIndex upTo)
    {
        lock (_gate)
        {
            if (_due.TryGetValue(id, out DueLog log) && upTo >= log.UpTo)
                _due.Remove(id);
        }
    }

    private readonly record struct DueLog(long Since, LogIndex UpTo, long Bytes);
}
