using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Decides during one recovery whether the log may have lost acknowledged entries beyond its flush marks. The result is
/// durable before recovery removes the evidence, so it survives further restarts.
/// </summary>
internal sealed class TailCheck(VoteJournal journal, PartitionId group)
{
    private const int LargestInspectedTail = 4 << 20;

    private readonly GroupState _known = journal.Get(group);
    private readonly LogIndex? _progress = journal.Progress.Find(group);

    public bool IsUncertain => journal.Get(group).HasUncertainTail;

    /// <summary>No lost entry had a higher index; null if no such bound is known.</summary>
    public LogIndex? Bound { get; private set; }

    private bool IsProgressExact => _progress is not null && !_known.LostPower;

    // The journal's commit index never passes what this replica has flushed.
    private LogIndex Acknowledged => LogIndex.Max(_known.Commit, _progress ?? LogIndex.Zero);

    /// <summary>Whether the entry is known to have been stored completely, so that it was not torn.</summary>
    public bool WasStored(LogIndex index) => index <= (IsProgressExact ? Acknowledged : _known.Commit);

    /// <summary>Call before segment files at the end of the log are set aside.</summary>
    public void BeforeDroppingSegments()
    {
        if (!IsProgressExact)
            Record(bound: null);
    }

    /// <summary>Call before the file is cut at its first bad frame.</summary>
    public void BeforeCutting(IFile file, in IndexRecord bad)
    {
        if (!IsProgressExact)
            Record(Acknowledged <= bad.Index && IsOneFrame(file, bad) ? bad.Index : null);
    }

    /// <summary>Call last, with the last entry that recovery kept and flushed.</summary>
    public void Finish(LogIndex last)
    {
        if (last < Acknowledged)
        {
            if (!IsUncertain)
                Record(IsProgressExact ? Acknowledged : null);
            journal.LowerCommit(group, last);
            journal.Flush();
        }

        journal.Progress.RecordLog(group, last);
    }

    private void Record(LogIndex? bound)
    {
        // A replica acknowledges nothing before its first term is durable. An earlier loss has no known bound.
        if (_known.Term == Term.Zero || IsUncertain)
            return;

        Bound = bound;
        journal.RecordUncertainTail(group, true);
        journal.Flush();
    }

    // The frame's length may be the corrupt part, so its bytes are also searched for the header of a later entry.
    private static bool IsOneFrame(IFile file, in IndexRecord bad)
    {
        long length = file.Length - bad.Position;
        if (length is < EntryFrame.HeaderSize or > LargestInspectedTail)
            return length < EntryFrame.HeaderSize;

        Span<byte> tail = new byte[length];
        if (file.Read(tail, bad.Position) < length || EntryFrame.IndexOf(tail) != bad.Index
            || EntryFrame.TryReadLength(tail, out int stated) is not FrameStatus.Ok || stated < length)
        {
            return false;
        }

        for (int at = EntryFrame.HeaderSize; at <= length - EntryFrame.HeaderSize; at++)
        {
            LogIndex index = EntryFrame.IndexOf(tail[at..]);
            if (index > bad.Index && index <= bad.Index + (at / EntryFrame.HeaderSize))
                return false;
        }

        return true;
    }
}
