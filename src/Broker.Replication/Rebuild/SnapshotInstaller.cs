using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Installs the leader's snapshot when the leader no longer has the entries that this replica lacks. If only the
/// checkpoint was lost, it replaces the checkpoint and keeps the log. OWNER only.
/// States: idle → requesting → staging the snapshot and its compacted segments → storing the snapshot or checkpoint →
/// done, when the replica must be reopened. A failed or unneeded request returns to idle. The replica is unaffected
/// until the snapshot is stored.
/// </summary>
internal sealed class SnapshotInstaller(GroupOwner owner, RaftCore core, GroupContext context)
{
    /// <summary>The leader's snapshot can shrink, so one that did not fit is listed again after this long.</summary>
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(30);

    private bool _isUnderWay;
    private bool _isMeasuring;
    private int _backoffTicks;

    /// <summary>The tick before which a snapshot that did not fit is requested again only if space appears.</summary>
    private long _retryAt;

    private long _measureAt;
    private volatile SnapshotShortage? _shortage;

    /// <summary>Any thread. Set if the last attempt ended for lack of disk space.</summary>
    public SnapshotShortage? Shortage => _shortage;

    /// <summary>How long a refused snapshot counts after the leader last asked for it.</summary>
    private int RefusalTicks => 5 * RetryTicks;

    private int RetryTicks => 2 * context.Options.Raft.ElectionTicks;

    /// <summary>
    /// The replica must be reopened. Its log then starts after the snapshot, or is unchanged if the write failed.
    /// </summary>
    public bool IsDone { get; private set; }

    public void Ask()
    {
        if (_isUnderWay)
            return;

        if (_shortage is { } shortage)
        {
            owner.ReportSnapshot(RefusalTicks);
            if (core.Now < _retryAt)
            {
                if (!_isMeasuring && core.Now >= _measureAt)
                    _ = MeasureAsync(shortage);
                return;
            }
        }

        _isUnderWay = true;
        _ = context.Rebuilds.AskAsync(owner, core.Leader);
    }

    public void Came(in FetchedSnapshot received)
    {
        if (received.Shortage is { } shortage)
            BackOff(shortage);
        else if (received.IsWhole || received.Base is null)
            EndShortage();
        if (received.Base is not { } begin || (!IsNeeded(begin) && !IsMissing(begin.Checkpoint)))
        {
            _isUnderWay = false;
            return;
        }

        if (!IsNeeded(begin))
        {
            Store(begin.Checkpoint);
            return;
        }

        if (!received.IsWhole)
        {
            _ = context.Rebuilds.FetchAsync(owner, received.From, begin);
            return;
        }

        // Stop acknowledging, because entries appended from now on are discarded with the log. Every entry that was
        // acknowledged earlier is either committed, and so covered by the snapshot, or rejected by the current leader.
        core.Quarantine();
        _ = WriteAsync(log => log.BeginAnewFrom(begin));
    }

    /// <summary>Replaces the lost checkpoint with another member's state.</summary>
    public void Restore(LogCheckpoint state)
    {
        if (_isUnderWay || !IsMissing(state))
            return;

        _isUnderWay = true;
        Store(state);
    }

    private void BackOff(SnapshotShortage shortage)
    {
        if (_shortage is null)
            context.Log.SnapshotDoesNotFit(owner.Id, shortage.Bytes);
        _shortage = shortage;
        _backoffTicks = Math.Max(RetryTicks, Math.Min(2 * _backoffTicks, context.Options.InTicks(MaxBackoff)));
        (_retryAt, _measureAt) = (core.Now + _backoffTicks, core.Now + RetryTicks);
        owner.ReportSnapshot(RefusalTicks);
    }

    private void EndShortage()
    {
        _shortage = null;
        owner.ReportSnapshot(0);
    }

    private async Task MeasureAsync(SnapshotShortage shortage)
    {
        _isMeasuring = true;
        long room = await Rebuilds.MeasureRoomAsync(owner);
        owner.Replica.Tell(_ =>
        {
            (_isMeasuring, _measureAt) = (false, core.Now + RetryTicks);
            if (room >= shortage.WantedRoom)
                EndShortage();
        });
    }

    private void Store(LogCheckpoint state) =>
        _ = WriteAsync(log => log.WriteCheckpoint(state.Index, state.Term, state.State.Span));

    private bool IsNeeded(LogBase begin) => core.IsContradicted
        || (begin.Index > core.CommitIndex && owner.Log.Log.TermOf(begin.Index) != begin.Term);

    // The checkpoint cannot be used yet while this log's uncommitted entries conflict with it.
    private bool IsMissing(LogCheckpoint checkpoint) =>
        owner.LostState.IsLost && owner.Log.Log.Fits(checkpoint) && checkpoint.Index >= owner.Log.Log.SendableIndex - 1;

    private async Task WriteAsync(Action<PartitionLog> write)
    {
        try
        {
            await owner.Lane.RunAsync(() =>
            {
                write(owner.Log.Log);
                return true;
            });
        }
        catch (StorageException failure) when (failure is not FlushFailedException)
        {
            context.Log.BaseRefused(owner.Id, failure.Message);
        }
        catch (Exception failure) when (GroupOwner.IsUnexpected(failure))
        {
            owner.Fail(failure);
            return;
        }

        // Not reached after a failed flush: the broker stops, and reopens nothing.
        owner.Replica.Tell(told =>
        {
            IsDone = true;
            told.PublishStatus();
        });
    }
}
