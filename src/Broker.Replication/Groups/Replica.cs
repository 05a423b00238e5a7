using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// The handle to a partition's Raft group on this broker, for code outside its owner. All members: any thread.
/// </summary>
internal sealed class Replica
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

    /// <summary>Callers may use only the members that <see cref="PartitionLog"/> allows to READERS.</summary>
    public PartitionLog Log { get; }

    /// <summary>
    /// The latest status. The commit index and high watermark are separate, because they change constantly.
    /// </summary>
    public ReplicaStatus Status => _status;

    public LogIndex CommitIndex => new(Volatile.Read(ref _commit));

    /// <summary>Records below it are committed.</summary>
    public Offset HighWatermark => Owner.Log.HighWatermark;

    /// <summary>The lagging replica that blocks retention; none if retention is not blocked.</summary>
    public BrokerId LogStartHolder => new(Volatile.Read(ref _logStartHolder));

    /// <summary>Whether the group is hibernating. It may wake at any moment.</summary>
    public bool IsAsleep => _owner is { IsAsleep: true };

    /// <summary>Whether the group is awake, or had a write or a linearizable read in the last two seconds.</summary>
    public bool IsActive => _owner is not { IsActive: false };

    /// <summary>This replica, or a follower while it leads, is out of disk space.</summary>
    public bool HasFullMember => _owner is { Room.HasFullMember: true };

    /// <summary>The size of the snapshot that this replica needs and has no disk space for; otherwise null.</summary>
    public long? BlockedSnapshotBytes => _owner?.BlockedSnapshotBytes;

    internal ProposalQuota Quota { get; }

    /// <summary>The last pass's <see cref="ICompactionPolicy.NextExpiry"/>; 0 until a pass has ended.</summary>
    internal long TombstonesExpireAt { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Set by <see cref="LogPin"/>.</summary>
    internal LogPin? Pin { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    internal GroupOwner Owner => _owner ?? throw new InvalidOperationException($"{Id} has not started yet.");

    /// <summary>
    /// Queues a proposal for the group. Returns false, with no callback, if the group has too many proposals or bytes
    /// in flight. Otherwise the proposal gets exactly one outcome.
    /// </summary>
    public bool TryPropose(Proposal proposal)
    {
        if (!Quota.TryTake(proposal.Bytes))
            return false;

        Owner.Loop.Post(ReplicaEvent.Proposed(Owner, proposal));
        return true;
    }

    /// <summary>
    /// Confirms leadership with a heartbeat round that concurrent callers share (thesis 6.4). Returns true once every
    /// entry committed before the call is applied locally, and false if this replica is not the leader.
    /// </summary>
    public Task<bool> ReadIndexAsync(CancellationToken token)
    {
        TaskCompletionSource<bool> read = NewCompletion();
        Tell(owner => owner.JoinRead(read), () => read.TrySetResult(false));
        return read.Task.OrCancelledAsync(token);
    }

    /// <summary>
    /// Transfers leadership to the best in-sync follower, or to the given broker if it is in sync, nearly caught up,
    /// not abstaining and has free disk space. Returns true if this replica is no longer the leader, and false if no
    /// follower could take over, or none did within an election timeout.
    /// </summary>
    public Task<bool> TransferLeadershipAsync(BrokerId? to, CancellationToken token)
    {
        TaskCompletionSource<bool> done = NewCompletion();
        Tell(owner => owner.Transfer(to, done), () => done.TrySetResult(true));
        return done.Task.OrCancelledAsync(token);
    }

    /// <inheritdoc cref="RaftCore.RequireTerm"/>
    public void RequireTerm(Term min) => Tell(owner => owner.Core.RequireTerm(min));

    /// <summary>
    /// Leader: starts a change of voters and learners, see <see cref="RaftCore.ChangeConfiguration"/>. The result
    /// appears in <see cref="Status"/>; the caller repeats the request until it does.
    /// </summary>
    /// <param name="term">The expected leader term. In any other term, nothing is started.</param>
    public Task<ChangeAnswer> ChangeConfigurationAsync(Configuration target, Term term, CancellationToken token)
    {
        var answer = new TaskCompletionSource<ChangeAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        Tell(
            owner => answer.TrySetResult(owner.Change(target, term)),
            () => answer.TrySetResult(ChangeAnswer.NotLeader));
        return answer.Task.OrCancelledAsync(token);
    }

    /// <summary>
    /// Leader: advances the log start past the segments that are older than a time (Unix milliseconds) or exceed a
    /// size, each -1 for no limit, as far as all recently active members have replicated them. The change is a log
    /// entry, see <see cref="IReplicaStateMachine.LogStartMoved"/>. Does nothing on a follower, or if no segment is
    /// due.
    /// </summary>
    public void ApplyRetention(long olderThan, long maxBytes) =>
        Tell(owner => owner.LogStarts.Retain(olderThan, maxBytes));

    /// <summary>Applies retention, but keeps the records from an offset on.</summary>
    /// <param name="keepFrom">Called on the group's loop. Returns null to keep nothing extra.</param>
    public void ApplyRetention(long olderThan, long maxBytes, Func<PartitionId, Offset?> keepFrom) =>
        Tell(owner => owner.LogStarts.Retain(olderThan, maxBytes, keepFrom(Id)));

    /// <summary>Applies retention, and reports what it has deleted.</summary>
    /// <param name="deleted">Called on the group's loop with the old and the new log start, after the commit.</param>
    public void ApplyRetention(
        long olderThan, long maxBytes, Func<PartitionId, Offset?> keepFrom, Action<Offset, Offset> deleted) =>
        Tell(owner => owner.LogStarts.Retain(olderThan, maxBytes, keepFrom(Id), deleted));

    /// <summary>
    /// Leader: deletes the records below an offset, also evicted ones, without waiting for the result.
    /// </summary>
    /// <param name="keepFrom">Called on the group's loop. Returns the first offset to keep regardless, or null.</param>
    public void DeleteExpired(Offset before, Func<PartitionId, Offset?> keepFrom) =>
        Tell(owner => owner.DeleteExpired(before, keepFrom, null));

    /// <summary>Deletes the records below an offset, and reports what it has deleted.</summary>
    /// <param name="deleted">Called on the group's loop with the old and the new log start, after the commit.</param>
    public void DeleteExpired(Offset before, Func<PartitionId, Offset?> keepFrom, Action<Offset, Offset> deleted) =>
        Tell(owner => owner.DeleteExpired(before, keepFrom, deleted));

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
    /// Leader: advances the log start to an offset, which may be inside a segment or batch. Completes when that is
    /// committed and applied locally. The log start never decreases: a lower offset succeeds without effect.
    /// </summary>
    /// <param name="before">The first offset to keep; null for the current high watermark.</param>
    public Task<DeletionAnswer> DeleteRecordsAsync(Offset? before)
    {
        var proposal = new DeletionProposal(Owner.LogStarts, before);
        return TryPropose(proposal)
            ? proposal.Answer
            : Task.FromResult(DeletionAnswer.Failed(DeletionOutcome.Busy));
    }

    /// <summary>Writes a checkpoint of the state machine soon, in addition to the periodic ones.</summary>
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
                owner.Core.WakeLocally();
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

    /// <summary>Rewrites the checkpoint, after the file was found corrupt.</summary>
    internal void RenewCheckpoint() => Tell(owner => owner.RenewCheckpoint());

    /// <summary>Whether <see cref="Fail"/> would end only this replica. Any thread.</summary>
    public bool CanIsolate(Exception failure) => Owner.CanIsolate(failure);

    /// <summary>
    /// Reports an unexpected exception in this replica's state. The replica stops leading, voting and writing, and its
    /// waiting requests fail. If the exception cannot be isolated, the broker ends instead. Any thread.
    /// </summary>
    public void Fail(Exception failure) => Owner.Fail(failure);

    public override string ToString() => $"{Id} ({_status.Role}, term {_status.Term})";

    /// <summary>This replica's view of the group, for diagnostics; null once the replica has stopped.</summary>
    public Task<GroupView?> ViewAsync(CancellationToken token)
    {
        var view = new TaskCompletionSource<GroupView?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Tell(owner => view.TrySetResult(owner.View()), () => view.TrySetResult(null));
        return view.Task.OrCancelledAsync(token);
    }

    /// <summary>See <see cref="RaftCore.CatchUp"/>. Does not wake a hibernating group.</summary>
    public Task<CatchUpProgress?> CatchUpAsync(CancellationToken token)
    {
        var progress = new TaskCompletionSource<CatchUpProgress?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Tell(owner => progress.TrySetResult(owner.CatchUp), () => progress.TrySetResult(null));
        return progress.Task.OrCancelledAsync(token);
    }

    /// <summary>Runs an action on the replica's loop, between two entries. It must not block or throw.</summary>
    public void RunOnLoop(Action action) => Tell(_ => action());

    /// <summary>The same for a caller that waits: if the replica has failed, the second action runs instead.</summary>
    public void RunOnLoop(Action action, Action reject) => Tell(_ => action(), reject);

    /// <summary>
    /// Takes a snapshot for a backup. Null if it is not needed, this replica is not a ready leader, or the log is not
    /// flushed that far. Both callbacks run in one step of the replica's loop, and must not block or throw.
    /// </summary>
    /// <param name="isNeeded">Receives the index of the last applied entry.</param>
    /// <param name="select">Returns the part of the snapshot to keep, or null.</param>
    public Task<LogBase?> SnapshotAsync(
        Func<LogIndex, bool> isNeeded, Func<LogBase, LogBase?> select, CancellationToken token) => BaseAsync(
            owner => Status.IsLeaderReady && Status.Term == owner.Core.CurrentTerm && isNeeded(owner.Log.Applied)
                && owner.LeaderSnapshot() is { } whole ? select(whole) : null,
            token);

    /// <summary>Takes a snapshot on the owner. Null if there is none, or the log is not flushed that far.</summary>
    internal async Task<LogBase?> BaseAsync(Func<GroupOwner, LogBase?> take, CancellationToken token)
    {
        var begin = new TaskCompletionSource<LogBase?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Tell(owner => begin.TrySetResult(take(owner)), () => begin.TrySetResult(null));
        LogBase? found = await begin.Task.OrCancelledAsync(token);
        bool isHeld = found is null || !Owner.Unflushed.IsRelaxed
            || await Owner.Lane.RunAsync(() => Checkpoints.HoldsFlushed(Owner, found.Checkpoint.Index));
        return isHeld ? found : null;
    }

    /// <summary>See <see cref="LogStarts.CleanPoint"/>.</summary>
    internal Task<LogIndex> CleanPointAsync(CancellationToken token)
    {
        var point = new TaskCompletionSource<LogIndex>(TaskCreationOptions.RunContinuationsAsynchronously);
        Tell(owner => point.TrySetResult(owner.CleanPoint()), () => point.TrySetResult(LogIndex.Zero));
        return point.Task.OrCancelledAsync(token);
    }

    internal void Begin(GroupOwner owner) => _owner = owner;

    /// <summary>OWNER. Returns false if the status is unchanged.</summary>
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

    internal void Tell(Action<GroupOwner> command, Action reject) =>
        Owner.Loop.Post(ReplicaEvent.Request(Owner, new GroupRequest(command, reject)));

    /// <summary>A failed replica drops the command.</summary>
    internal void Tell(Action<GroupOwner> command) => Owner.Loop.Post(ReplicaEvent.Command(Owner, command));

    private static TaskCompletionSource<bool> NewCompletion() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);
}
