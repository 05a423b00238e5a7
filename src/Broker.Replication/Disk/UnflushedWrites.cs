using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Tracks a log's unflushed writes and decides when to flush them. Only a relaxed group defers flushes, within limits
/// of time and size, and never for Raft's own entries such as configurations. DISK only.
/// </summary>
internal sealed class UnflushedWrites(GroupLog log, bool isRelaxed, long mostBytes)
{
    private long _bytes;
    private volatile bool _isDue;
    private Offset _flushedOffset;

    public bool IsRelaxed => isRelaxed;

    /// <summary>Its position in the lane's <see cref="UnflushedLogs"/>, or -1.</summary>
    public int ListedAt { get; set; } = -1;

    /// <summary>Any thread. Makes the log's next round flush.</summary>
    public void Demand() => _isDue = true;

    /// <summary>Whether a round that writes this many bytes would flush a relaxed log's backlog.</summary>
    public bool IsBacklogDue(long bytes) => isRelaxed && (_isDue || _bytes + bytes >= mostBytes);

    public bool MustFlush(in WriteOutcome outcome)
    {
        _bytes += outcome.Bytes;
        return !isRelaxed || _isDue || _bytes >= mostBytes || log.OwnIndex > log.Log.FlushedIndex
            || IsAtTopicLimit();
    }

    public void Flushed()
    {
        _bytes = 0;
        _isDue = false;
        _flushedOffset = log.Log.WrittenOffset;
    }

    private bool IsAtTopicLimit() => log.Log.WriteOptions.FlushInterval == TimeSpan.Zero
        || log.Log.WrittenOffset - _flushedOffset >= log.Log.WriteOptions.FlushRecords;
}
