using Broker.Model;

namespace Broker.Storage;

/// <content>Recovery from the loss of a majority.</content>
internal sealed partial class PartitionLog
{
    /// <summary>
    /// DISK. Declares the log complete as it is, giving up entries that it has lost, and moves the replica to a new
    /// term. Reopen the log before using it. Durable after the journal's next flush.
    /// </summary>
    public void AcceptLoss(Term term, bool isTakenIn)
    {
        if (ReadCheckpoint()?.Index > LastIndex)
            SetCheckpointAside();
        if (isTakenIn && (ReadCheckpoint()?.Index ?? LogIndex.Zero) < SendableIndex - 1)
            _checkpoint.AcceptLoss();

        // The index holds flush marks beyond the end of the log. The next opening rebuilds it.
        if (Damage is not null && _state.Segments is [.., var last])
        {
            string index = Path.ChangeExtension(last.Path, Segment.IndexSuffix);
            _resources.OpenFiles.Forget(index);
            if (_resources.FileSystem.FileExists(index))
                _resources.FileSystem.DeleteFile(index);
            _files.FlushDirectory();
        }

        GroupState known = _resources.Journal.Get(Group);
        _resources.Journal.Reset(Group, GroupState.Empty with
        {
            Term = term,
            Mark = LastIndex,
            Commit = LogIndex.Min(known.Commit, LastIndex),
            LogStartIndex = LogIndex.Min(known.LogStartIndex, LastIndex + 1),
            LogStartOffset = Offset.Min(known.LogStartOffset, NextOffset),
            IsTakenIn = isTakenIn,
        });
    }

    /// <summary>DISK. Whether <see cref="AcceptLoss"/> found no checkpoint, and none was written since.</summary>
    public bool IsStateLossAccepted() => _checkpoint.IsLossAccepted();
}
