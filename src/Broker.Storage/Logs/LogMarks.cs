using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Records a log's flush mark in the vote journal: when a segment rolls, at a clean shutdown, and every few seconds
/// during writes. The mark becomes durable with the journal's next flush. Only a truncation below it forces one.
/// </summary>
internal sealed class LogMarks
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);

    private readonly VoteJournal _journal;
    private readonly PartitionId _group;
    private readonly TimeProvider _time;
    private long _recordedAt;

    public LogMarks(VoteJournal journal, PartitionId group, TimeProvider time)
    {
        _journal = journal;
        _group = group;
        _time = time;
        _recordedAt = time.GetTimestamp();
    }

    public void RecordIfDue(LogIndex flushed)
    {
        if (_time.GetElapsedTime(_recordedAt) >= Every)
            Record(flushed);
    }

    public void Record(LogIndex flushed)
    {
        _recordedAt = _time.GetTimestamp();
        if (flushed > _journal.Get(_group).Mark)
            _journal.RecordMark(_group, flushed);
    }

    /// <summary>Call before a truncation, or the next recovery would report the removed entries as lost.</summary>
    public void LowerBelow(LogIndex index)
    {
        if (_journal.Progress.Find(_group) >= index)
            _journal.Progress.RecordLog(_group, index - 1);
        if (_journal.Get(_group).Mark < index)
            return;
        _journal.RecordMark(_group, index - 1);
        _journal.Flush();
    }
}
