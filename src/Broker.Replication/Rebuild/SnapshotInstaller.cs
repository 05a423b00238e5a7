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
    private bool _isUnderWay;

    /// <summary>The tick before which a snapshot that did not fit is not requested again.</summary>
    private long _retryAt;

    /// <summary>How long a refused snapshot counts. It spans several retries, which stop without a leader.</summary>
    public int RefusalTicks => 5 * RetryTicks;

    private int RetryTicks => 2 * context.Options.Raft.ElectionTicks;

    /// <summary>
    /// The replica must be reopened. Its log then starts after the snapshot, or is unchanged if the write failed.
    /// </summary>
    public bool IsDone { get; private set; }

    public void Ask()
    {
        if (_isUnderWay || core.Now < _retryAt)
            return;

        _isUnderWay = true;
        _ = context.Rebuilds.AskAsync(owner, core.Leader);
    }

    public void Came(in FetchedSnapshot received)
    {
        if (received.IsDiskFull)
            _retryAt = core.Now + RetryTicks;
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
