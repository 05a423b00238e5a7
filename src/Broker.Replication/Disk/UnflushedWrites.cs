using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// What a log has written and not flushed, and whether that may wait. In a relaxed group it may, but not for long, nor
/// when it is much; and the group's own entries don't wait, who votes above all. DISK only.
/// </summary>
internal sealed class UnflushedWrites(GroupLog log, bool isRelaxed, long mostBytes)
{
    private long _bytes;
    private volatile bool _isDue;
    private Offset _flushedOffset;

    public bool IsRelaxed => isRelaxed;

    /// <summary>Its position in the lane's <see cref="UnflushedLogs"/>, or -1.</summary>
    public int ListedAt { get; set; } = -1;

    /// <summary>Any thread. The next round flushes it.</summary>
    public void Demand() => _isDue = true;

    /// <summary>Whether a round that writes so many bytes would flush what a relaxed log has accumulated.</summary>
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
