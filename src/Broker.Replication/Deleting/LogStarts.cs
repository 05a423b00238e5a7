using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Advances the log start by appending a log-start entry on the leader. OWNER only.
/// Segments are kept while a voter or learner that made progress recently still lacks them, because it could not catch
/// up by appends otherwise. Each such holder is logged once. A member that stays stalled, offline or with a full disk,
/// holds nothing back, or the other disks would fill too; it installs a snapshot later. Records that a client deletes
/// are hidden at once, and retention removes their segments once all members have them.
/// </summary>
internal sealed class LogStarts(GroupOwner owner, RaftCore core, GroupContext context)
{
    /// <summary>How long a stalled member delays deletion and compaction while the group is out of space.</summary>
    private static readonly TimeSpan FullDiskDelay = TimeSpan.FromSeconds(5);

    /// <summary>How much longer a member with a full disk delays compaction. Coordinators cannot wait.</summary>
    private static readonly TimeSpan OwnCompactionDelay = TimeSpan.FromSeconds(30);

    private bool _isFetching;
    private Dictionary<BrokerId, long>? _awaitedSince;

    private bool IsUrgent => context.Reserve.IsKept && owner.Room.RefusesRecords;

    /// <summary>The log start offset for clients: committed, and applied locally.</summary>
    public Offset Now => owner.Log.Log.DeletedBelow;

    /// <summary>
    /// The index up to which any replica may compact: the entries are committed, and no recently heard member still
    /// needs them. Zero if this replica is not a ready leader, or if the group is relaxed and so may lose committed
    /// entries.
    /// </summary>
    public LogIndex CleanPoint => core.IsLeaderReady && !owner.Unflushed.IsRelaxed
        ? LogIndex.Min(LowestMatch(LastSignOfCatchingUp, out _), owner.Log.Applied)
        : LogIndex.Zero;

    /// <inheritdoc cref="GroupLog.ReportLogStart"/>
    public void Report(LogIndex entry, Action<Offset, Offset>? deleted) => owner.Log.ReportLogStart(entry, deleted);

    /// <summary>Deletes the records below an offset, also evicted ones.</summary>
    public void Expire(Offset before, Action<Offset, Offset>? deleted)
    {
        if (before <= Now || Judge(before, out LogIndex index, out Offset offset) is not null
            || core.BeginProposal() is null)
        {
            return;
        }

        owner.Log.AppendLogStart(core.CurrentTerm, index, offset);
        Report(owner.Log.Log.LastIndex, deleted);
        core.Appended(owner.Log.Log.LastIndex);
    }

    public void Retain(long olderThan, long maxBytes, Offset? keepFrom = null, Action<Offset, Offset>? deleted = null)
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
        Report(files.LastIndex, deleted);
        core.Appended(files.LastIndex);
    }

    /// <summary>
    /// Validates a new log start offset (null: the high watermark). Returns the error, or null along with the index and
    /// offset for the log-start entry. Only a ready leader knows what is committed.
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

        // Append an entry even if the records are already deleted: a deposed leader must not report success.
        offset = Offset.Max(offset, Now);
        // Not the core's commit index: entries that are not applied yet are above this high watermark, and must stay.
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

    /// <summary>
    /// A member that fetches a snapshot does not advance, so it holds compaction back for as long as it responds. One
    /// with a full disk would do that for good. It gets some time to compact its own log and catch up, because a
    /// snapshot might not fit. That time counts from when compaction first waits for it, as after a pause in deletion.
    /// </summary>
    private long LastSignOfCatchingUp(ReplicaProgress progress)
    {
        if (!owner.Room.IsKnownFull(progress.Peer))
            return IsUrgent ? progress.AdvancedAt : progress.HeardAt;

        _awaitedSince ??= [];
        if (!_awaitedSince.TryGetValue(progress.Peer, out long since) || since < progress.AdvancedAt)
            _awaitedSince[progress.Peer] = since = core.Now;
        return owner.Log.Log.IsCoordinator ? progress.AdvancedAt : since + context.Options.InTicks(OwnCompactionDelay);
    }

    private LogIndex HeldUpTo(out BrokerId holder) => LowestMatch(static progress => progress.AdvancedAt, out holder);

    /// <summary>
    /// The lowest match index of the members whose last activity, per <paramref name="signOf"/>, is within the timeout.
    /// </summary>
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
