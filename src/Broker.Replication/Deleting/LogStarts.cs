using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Lets a leader's log begin later, by an entry in the log itself. No file goes that a voter or learner has not got
/// which got anything lately: it could not catch up by appends. Who holds it back is named, once per holder. Who got
/// nothing for longer, be it away or its disk full, holds back nothing: the disks of the others would fill up next. It
/// begins anew when it can. What clients wish gone is hidden from them at once, whoever lacks it; its files go by and
/// by, as retention finds that all have them. OWNER only.
/// </summary>
internal sealed class LogStarts(GroupOwner owner, RaftCore core, GroupContext context)
{
    /// <summary>How long a stalled member delays deletion and compaction while the group is out of space.</summary>
    private static readonly TimeSpan FullDiskDelay = TimeSpan.FromSeconds(5);

    private bool _isFetching;

    private bool IsUrgent => context.Reserve.IsKept && owner.Room.RefusesRecords;

    /// <summary>Where the log begins for clients: committed, and applied here.</summary>
    public Offset Now => owner.Log.Log.DeletedBelow;

    /// <summary>
    /// Up to here compaction may touch the log, here and on every other replica: it is committed, and no member that
    /// was heard of lately would have to be sent any of it. Zero where nobody may: this replica does not lead, or the
    /// group is relaxed, and what is committed may go back.
    /// </summary>
    public LogIndex CleanPoint => core.IsLeaderReady && !owner.Unflushed.IsRelaxed
        ? LogIndex.Min(
            IsUrgent ? HeldUpTo(out _) : LowestMatch(static progress => progress.HeardAt, out _), owner.Log.Applied)
        : LogIndex.Zero;

    /// <inheritdoc cref="Replica.DeleteExpired"/>
    public void Expire(Offset before)
    {
        if (before <= Now || Judge(before, out LogIndex index, out Offset offset) is not null
            || core.BeginProposal() is null)
        {
            return;
        }

        owner.Log.AppendLogStart(core.CurrentTerm, index, offset);
        core.Appended(owner.Log.Log.LastIndex);
    }

    public void Retain(long olderThan, long maxBytes, Offset? keepFrom = null)
    {
        if (core.Role != RaftRole.Leader || core.BeginProposal() is null)
            return;

        PartitionLog files = owner.Log.Log;
        LogIndex last = keepFrom is { } kept
            ? LogIndex.Min(files.FloorOf(kept) - 1, core.CommitIndex)
            : core.CommitIndex;
        LogIndex everywhere = LogIndex.Min(HeldUpTo(out BrokerId holder), last);
        Epoch? wanted = files.RetentionCut(olderThan, maxBytes, last);
        Epoch? possible = files.RetentionCut(olderThan, maxBytes, everywhere);
        Hold(wanted?.FirstIndex > (
            possible?.FirstIndex ?? files.LogStartIndex) ? holder : BrokerId.None, everywhere, wanted);
        if (possible is not { } cut || cut.FirstIndex <= files.LogStartIndex)
            return;

        owner.Log.AppendLogStart(
            core.CurrentTerm, cut.FirstIndex, Offset.Max(cut.FirstOffset, files.LogStartOffset));
        core.Appended(files.LastIndex);
    }

    /// <summary>
    /// Whether the log may begin at an offset (null: the high watermark), and what the entry has to say; or the answer,
    /// if it may not. Only a leader that is ready knows what is committed.
    /// </summary>
    public DeletionAnswer? Judge(Offset? before, out LogIndex index, out Offset offset)
    {
        index = LogIndex.Zero;
        Offset end = owner.Log.HighWatermark;
        offset = before ?? end;
        if (!core.IsLeaderReady)
            return DeletionAnswer.Failed(DeletionOutcome.NotLeader);
        if (offset < Offset.Zero || offset > end)
            return DeletionAnswer.Failed(DeletionOutcome.OutOfRange);

        // By an entry even where it lies below already: a leader of long ago must not say so.
        offset = Offset.Max(offset, Now);
        // Not the core's commit index: what that is ahead stands behind this high watermark, and stays.
        LogIndex held = LogIndex.Min(HeldUpTo(out _), owner.Log.Applied) + 1;
        index = offset == end ? held : LogIndex.Min(owner.Log.Log.FloorOf(offset), held);
        return null;
    }

    /// <summary>A full follower cannot reach the entry that would free its disk, so it asks the leader.</summary>
    public void FetchIfBlocked()
    {
        if (_isFetching || !owner.Room.IsBlocked || core.Leader == BrokerId.None || core.Leader == core.Self)
            return;

        _isFetching = true;
        _ = context.Lookups.FetchLogStartAsync(owner, core.Leader);
    }

    /// <summary>Applies the leader's log start, as far as this replica has applied the log.</summary>
    public void Fetched(LogIndex index, Offset offset)
    {
        _isFetching = false;
        owner.Log.MoveLogStart(
            LogIndex.Min(index, LogIndex.Min(owner.Log.Applied, core.PersistedIndex) + 1),
            Offset.Max(Now, Offset.Min(offset, owner.Log.HighWatermark)));
    }

    private void Hold(BrokerId holder, LogIndex heldAt, Epoch? wanted)
    {
        if (holder != BrokerId.None && holder != owner.Replica.LogStartHolder)
            context.Log.LogStartHeld(owner.Id, holder, heldAt, wanted!.Value.FirstIndex);
        owner.Replica.PublishLogStartHolder(holder);
    }

    private LogIndex HeldUpTo(out BrokerId holder) => LowestMatch(static progress => progress.AdvancedAt, out holder);

    /// <summary>Of all whose last sign, of whichever kind, is not older than the patience with them.</summary>
    private LogIndex LowestMatch(Func<ReplicaProgress, long> signOf, out BrokerId holder)
    {
        TimeSpan delay = context.Options.RebuildDelay;
        int timeoutTicks = context.Options.InTicks(IsUrgent && FullDiskDelay < delay ? FullDiskDelay : delay);
        LogIndex lowest = core.PersistedIndex;
        holder = core.Self;
        foreach (BrokerId member in core.Configuration.Members)
        {
            if (core.Progress(member) is not { } progress || progress.Match >= lowest
                || owner.TicksSince(signOf(progress), progress) > timeoutTicks)
                continue;

            lowest = progress.Match;
            holder = member;
        }

        return lowest;
    }
}
