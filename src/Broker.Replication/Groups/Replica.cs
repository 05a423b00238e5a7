using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// One partition's group on this broker, as everybody but its owner sees it. All members: any thread.
/// </summary>
public sealed class Replica
{
    private static readonly ReplicaStatus Unknown =
        new() { Role = RaftRole.Follower, Term = Term.Zero, Leader = BrokerId.None };

    private volatile ReplicaStatus _status = Unknown;
    private GroupOwner? _owner;
    private long _commit;
    private int _logStartHolder = BrokerId.None.Value;

    internal Replica(PartitionId id, PartitionLog log, ReplicaHostOptions options)
    {
        Id = id;
        Log = log;
        Quota = new ProposalQuota(options.MaxProposals, options.MaxProposalBytes);
    }

    public PartitionId Id { get; }

    /// <summary>For its members that are marked READER.</summary>
    public PartitionLog Log { get; }

    /// <summary>
    /// The newest snapshot; commit index and high watermark stand beside it, because they move all the time.
    /// </summary>
    public ReplicaStatus Status => _status;

    public LogIndex CommitIndex => new(Volatile.Read(ref _commit));

    /// <summary>Records below it are committed.</summary>
    public Offset HighWatermark => Owner.Log.HighWatermark;

    /// <summary>The replica that has not got what retention would delete; none if nothing is held back.</summary>
    public BrokerId LogStartHolder => new(Volatile.Read(ref _logStartHolder));

    /// <summary>Its group has had nothing to do for a while. It may wake at any moment.</summary>
    public bool IsAsleep => _owner is { IsAsleep: true };

    /// <summary>This replica, or a follower while it leads, is out of disk space.</summary>
    public bool HasFullMember => _owner is { Room.HasFullMember: true };

    internal ProposalQuota Quota { get; }

    /// <summary>Set by <see cref="LogPin"/>.</summary>
    internal LogPin? Pin { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    internal GroupOwner Owner => _owner ?? throw new InvalidOperationException($"{Id} has not started yet.");

    /// <summary>
    /// Puts a proposal into the group's mailbox. False: the group has too many or too much in hand; nothing was done
    /// and the proposal hears nothing. Otherwise it is answered exactly once.
    /// </summary>
    public bool TryPropose(Proposal proposal)
    {
        if (!Quota.TryTake(proposal.Bytes))
            return false;

        Owner.Loop.Post(ReplicaEvent.Proposed(Owner, proposal));
        return true;
    }

    /// <summary>
    /// Confirms leadership by a round of heartbeats that all callers of the moment share (thesis 6.4). True: what was
    /// committed anywhere before the call is applied here. False: this replica does not lead.
    /// </summary>
    public Task<bool> ReadIndexAsync(CancellationToken token)
    {
        TaskCompletionSource<bool> read = NewCompletion();
        Tell(owner => owner.JoinRead(read));
        return read.Task.OrCancelledAsync(token);
    }

    /// <summary>
    /// Hands leadership over, to the follower that is furthest, or to the given broker if it is in sync, close behind
    /// the end, whole and with room. True: this replica leads no more. False: nobody could take it, or not within an
    /// election timeout.
    /// </summary>
    public Task<bool> TransferLeadershipAsync(BrokerId? to, CancellationToken token)
    {
        TaskCompletionSource<bool> done = NewCompletion();
        Tell(owner => owner.Transfer(to, done));
        return done.Task.OrCancelledAsync(token);
    }

    /// <summary>
    /// Leader: begins to change who votes and who learns, see <see cref="RaftCore.ChangeConfiguration"/>. What came of
    /// it is in <see cref="Status"/>; whoever wants it asks again until it is there.
    /// </summary>
    /// <param name="term">In which it leads; in another one nothing is begun.</param>
    public Task<ChangeAnswer> ChangeConfigurationAsync(Configuration target, Term term, CancellationToken token)
    {
        var answer = new TaskCompletionSource<ChangeAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        Tell(owner => answer.TrySetResult(owner.Change(target, term)));
        return answer.Task.OrCancelledAsync(token);
    }

    /// <summary>
    /// Leader: lets the log begin behind the segments that are older than a time (Unix milliseconds) or more than a
    /// size allows, each -1 for no limit, as far as every member heard of lately has them. Decided by an entry, see
    /// <see cref="IReplicaStateMachine.LogStartMoved"/>. Elsewhere, or when nothing is due: nothing.
    /// </summary>
    public void ApplyRetention(long olderThan, long maxBytes) =>
        Tell(owner => owner.LogStarts.Retain(olderThan, maxBytes));

    /// <summary>Applies retention, but keeps the records from an offset on.</summary>
    /// <param name="keepFrom">Called on the group's loop. Returns null to keep nothing extra.</param>
    public void ApplyRetention(long olderThan, long maxBytes, Func<PartitionId, Offset?> keepFrom) =>
        Tell(owner => owner.LogStarts.Retain(olderThan, maxBytes, keepFrom(Id)));

    /// <summary>
    /// Leader: deletes the records below an offset, also evicted ones, without waiting for the result.
    /// </summary>
    /// <param name="keepFrom">Called on the group's loop. Returns the first offset to keep regardless, or null.</param>
    public void DeleteExpired(Offset before, Func<PartitionId, Offset?> keepFrom) =>
        Tell(owner => owner.DeleteExpired(before, keepFrom));

    /// <summary>
    /// In any role: removes the segments that <see cref="PartitionLog.EvictionCut"/> finds from this replica's disk,
    /// without deleting their records from the partition. Cheap if there are none. Does not wake the group.
    /// </summary>
    /// <param name="uploaded">The state machine has applied a committed manifest that reaches this offset.</param>
    /// <param name="evicting">Called on the group's loop with the new local start, before segments are deleted.</param>
    public void Evict(long olderThan, long maxBytes, Offset uploaded, Action<Offset> evicting)
    {
        if (Log.EvictionCut(olderThan, maxBytes, uploaded, CommitIndex) is not null)
            Tell(owner => owner.Evict(olderThan, maxBytes, uploaded, evicting));
    }

    /// <summary>
    /// Leader: lets the log begin at an offset, be it in the midst of a segment or a batch. Answered when that is
    /// committed and applied here. It never goes back: a lower offset than the log's start is done already.
    /// </summary>
    /// <param name="before">The first record that stays; null: none of those that are committed now.</param>
    public Task<DeletionAnswer> DeleteRecordsAsync(Offset? before)
    {
        var proposal = new DeletionProposal(Owner.LogStarts, before);
        return TryPropose(proposal)
            ? proposal.Answer
            : Task.FromResult(DeletionAnswer.Failed(DeletionOutcome.Busy));
    }

    /// <summary>
    /// Writes a checkpoint of the state machine soon. They are also written by themselves now and then.
    /// </summary>
    public void RequestCheckpoint() => Tell(owner => owner.TakeCheckpoint());

    /// <summary>
    /// Lets a replica with <see cref="ReplicaStatus.LacksState"/> win an election in the next 30 seconds, unless a
    /// reachable member has the state. What the removed part of its log contributed to the state is then lost.
    /// </summary>
    public void AcceptStateLoss() => Tell(owner => owner.LostState.AcceptLoss());

    /// <summary>Finishes a deletion that a lagging replica or a restart has delayed. Cheap if there is none.</summary>
    public void ReclaimDeleted()
    {
        if (Status.IsLeaderReady && Log.LogStartOffset > Log.FirstOffset
            && Log.RetentionCut(-1, -1, CommitIndex)?.FirstIndex > Log.LogStartIndex)
        {
            ApplyRetention(-1, -1);
        }

        if (Log.HasSegmentBelowStart)
        {
            Tell(owner =>
            {
                owner.Rouse();
                owner.Log.RequestMaintenance();
            });
        }
    }

    /// <summary>
    /// Runs <paramref name="expire"/> on the group's loop, also while the group hibernates. If it returns true, the
    /// checkpoint is rewritten, so that a restart does not load the expired state again.
    /// </summary>
    public void ExpireState(Func<bool> expire) => Tell(owner =>
    {
        if (expire())
            owner.RenewCheckpoint();
    });

    /// <summary>The checkpoint on the disk was found damaged: it is written anew.</summary>
    internal void RenewCheckpoint() => Tell(owner => owner.RenewCheckpoint());

    public override string ToString() => $"{Id} ({_status.Role}, term {_status.Term})";

    /// <summary>The group as this replica sees it, for people who look; null once it has ended here.</summary>
    public Task<GroupView?> ViewAsync(CancellationToken token)
    {
        var view = new TaskCompletionSource<GroupView?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Tell(owner => view.TrySetResult(owner.View()));
        return view.Task.OrCancelledAsync(token);
    }

    /// <summary>See <see cref="RaftCore.CatchUp"/>. Does not wake a hibernating group.</summary>
    public Task<CatchUpProgress?> CatchUpAsync(CancellationToken token)
    {
        var progress = new TaskCompletionSource<CatchUpProgress?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Tell(owner => progress.TrySetResult(owner.CatchUp));
        return progress.Task.OrCancelledAsync(token);
    }

    /// <summary>Takes a snapshot on the owner. Null if there is none, or the log is not flushed that far.</summary>
    internal async Task<LogBase?> BaseAsync(Func<GroupOwner, LogBase?> take, CancellationToken token)
    {
        var begin = new TaskCompletionSource<LogBase?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Tell(owner => begin.TrySetResult(take(owner)));
        LogBase? found = await begin.Task.OrCancelledAsync(token);
        bool isHeld = found is null || !Owner.Unflushed.IsRelaxed
            || await Owner.Lane.RunAsync(() => Checkpoints.HoldsFlushed(Owner, found.Checkpoint.Index));
        return isHeld ? found : null;
    }

    /// <summary>See <see cref="LogStarts.CleanPoint"/>.</summary>
    internal Task<LogIndex> CleanPointAsync(CancellationToken token)
    {
        var point = new TaskCompletionSource<LogIndex>(TaskCreationOptions.RunContinuationsAsynchronously);
        Tell(owner => point.TrySetResult(owner.CleanPoint()));
        return point.Task.OrCancelledAsync(token);
    }

    internal void Begin(GroupOwner owner) => _owner = owner;

    /// <summary>OWNER. False: it is what it was.</summary>
    internal bool Publish(ReplicaStatus status)
    {
        if (_status.Equals(status))
            return false;

        _status = status;
        return true;
    }

    /// <summary>OWNER.</summary>
    internal void PublishCommit(LogIndex commit) => Volatile.Write(ref _commit, commit.Value);

    /// <summary>OWNER.</summary>
    internal void PublishLogStartHolder(BrokerId holder) => Volatile.Write(ref _logStartHolder, holder.Value);

    internal void Tell(Action<GroupOwner> command) => Owner.Loop.Post(ReplicaEvent.Command(Owner, command));

    private static TaskCompletionSource<bool> NewCompletion() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);
}
