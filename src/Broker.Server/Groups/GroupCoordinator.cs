using System.Buffers;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Budgets;
using Broker.Server.Coordination;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Consumer.Log;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.Share;
using Broker.Server.Groups.State;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Groups;

// Threading: each partition of __consumer_offsets has one lock, which these callers take:
//   the Raft group's owner   applies committed records, and activates and deactivates the coordinator
//   requests and timers      make decisions, and propose their records in the same order
// A coordinator serves requests from its term's first committed entry until its replica loses the leadership. A
// decision is written in the term in which it was made, or never.

/// <summary>
/// The groups of one __consumer_offsets partition. Every replica has their state, and the leader coordinates them.
/// </summary>
internal sealed partial class GroupCoordinator : ICoordinator<GroupRecord>
{
    private static readonly Term NoTerm = new(-1);

    private readonly Partition _partition;
    private readonly GroupResources _resources;
    private readonly Lock _gate = new();
    private readonly GroupTable _table = new();
    private readonly GroupBudget _budget;
    private Term _term = NoTerm;

    public GroupCoordinator(Partition partition, GroupResources resources, TopicWatch topics)
    {
        (_partition, _resources) = (partition, resources);
        _budget = new GroupBudget(_table, resources.Budgets, topics);
        _budget.Open();
        _groups = new LiveGroups(
            _table, resources, _budget, (records, done) => Append(records, done, () => { }),
            partition.Guarded<LiveGroup>(Expire));
        _consumers = new ConsumerGroups(
            _table, resources, topics, Append, partition.Guarded<LiveConsumerGroup>(Expire), _groups.Adopt);
        _shares = new ShareGroups(_gate, partition, _table, resources, topics, Append);
        _topics = topics;
    }

    public Partition Partition => _partition;

    public PartitionId Id => _partition.Id;

    /// <summary>The term in which this replica is the active coordinator, or -1.</summary>
    public Term Term
    {
        get
        {
            lock (_gate)
                return _term;
        }
    }

    public long Bytes => _table.GroupBytes + _table.MemberBytes;

    private long Now => _resources.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>
    /// Appends offsets atomically. Completes when they are committed and applied here, or on an error.
    /// </summary>
    /// <param name="offsets">If empty, the call only validates the member.</param>
    public Task<ErrorCode> CommitAsync(
        string group, MemberClaim claim, IReadOnlyList<OffsetRecord> offsets, BudgetClient client = default)
    {
        byte[] batch = offsets.Count > 0 ? GroupBatch.Of(offsets, Now) : [];
        if (batch.Length > _partition.Settings.MaxMessageBytes)
            return Task.FromResult(ErrorCode.InvalidCommitOffsetSize);

        lock (_gate)
        {
            ErrorCode error = Check();
            if (error == ErrorCode.None)
                error = CheckCommit(group, claim, offsets, isTransactional: false);
            return error == ErrorCode.None && batch.Length > 0
                ? _budget.CommitAsync(group, client, offsets, isTransactional: false, () => AppendAsync(batch))
                : Task.FromResult(error);
        }
    }

    /// <summary>Appends offsets in a producer's transaction. They stay pending until its marker is written.</summary>
    public async Task<ErrorCode> CommitAsync(
        string group,
        MemberClaim claim,
        TransactionClaim transaction,
        IReadOnlyList<OffsetRecord> offsets,
        BudgetClient client = default)
    {
        byte[] batch = GroupBatch.Of(offsets, Now, transaction.Producer, transaction.Epoch);
        if (batch.Length > _partition.Settings.MaxMessageBytes)
            return ErrorCode.InvalidCommitOffsetSize;
        if (CheckNow() is var refusal && refusal != ErrorCode.None)
            return refusal;

        (PartitionFault fault, TransactionToken token) = await _partition.EnterAsync(transaction);
        if (fault != PartitionFault.None)
            return TransactionFault.OfOffsets(fault);

        Task<ErrorCode> append;
        lock (_gate)
        {
            ErrorCode error = Check();
            if (error == ErrorCode.None)
                error = CheckCommit(group, claim, offsets, isTransactional: true);
            append = error == ErrorCode.None
                ? _budget.CommitAsync(
                    group, client, offsets, isTransactional: true, () => AppendAsync(batch, CheckOpen))
                : Task.FromResult(error);
        }

        return await append;

        ErrorCode CheckOpen(Term term) => TransactionFault.OfOffsets(
            _partition.CheckOpen(transaction.Producer, transaction.Epoch, token, term));
    }

    /// <summary>
    /// Linearizable: sees every offset that was committed before the call. Returns no offsets with NOT_COORDINATOR or
    /// COORDINATOR_LOAD_IN_PROGRESS, or if the member id or epoch is invalid.
    /// </summary>
    /// <param name="claim">Null if the request does not identify a member.</param>
    public async Task<(ErrorCode Error, IReadOnlyList<FetchedOffset> Offsets)> FetchAsync(
        string group, IReadOnlyList<TopicPartition>? wanted, MemberClaim? claim = null)
    {
        ErrorCode error = CheckNow();
        if (error == ErrorCode.None && !await _partition.Replica.ReadBarrierAsync(CancellationToken.None))
            error = ErrorCode.NotCoordinator;
        if (error != ErrorCode.None)
            return (error, []);

        lock (_gate)
        {
            if (CheckFetch(group, claim) is var refusal && refusal != ErrorCode.None)
                return (refusal, []);
            IReadOnlyDictionary<TopicPartition, CommittedOffset> offsets = _table.OffsetsOf(group);
            return (ErrorCode.None, [.. (wanted ?? [.. offsets.Keys]).Select(one => new FetchedOffset(
                one, offsets.GetValueOrDefault(one), _table.Pending.Has(group, one)))]);
        }
    }

    /// <summary>Deletes an empty group and its offsets. Completes when the deletion is committed.</summary>
    public Task<ErrorCode> DeleteAsync(string group)
    {
        lock (_gate)
        {
            ErrorCode error = Check();

            // It became a share group after the caller looked; a retry deletes it as one.
            if (error == ErrorCode.None && _shares.Contains(group))
                error = ErrorCode.CoordinatorLoadInProgress;
            if (error == ErrorCode.None)
                error = _consumers.IsLive(group) ? ErrorCode.NonEmptyGroup : _groups.Delete(group);
            if (error != ErrorCode.None)
                return Task.FromResult(error);

            GroupRecord[] gone =
            [
                .. _table.OffsetsOf(group).Keys.Select(partition => new OffsetRecord(group, partition, null)),
                new GroupMetadataRecord(group, null),
                .. _table.ConsumerOf(group) is { } consumer ? Changes.End(consumer) : [],
            ];
            return RemoveAsync(gone);
        }
    }

    /// <summary>Deletes offsets of topics that no member subscribes to. Returns one result per partition.</summary>
    public async Task<(ErrorCode Error, IReadOnlyList<ErrorCode> Outcomes)> DeleteOffsetsAsync(
        string group, IReadOnlyList<TopicPartition> partitions)
    {
        ErrorCode[] outcomes;
        Task<ErrorCode> append;
        lock (_gate)
        {
            ErrorCode error = Check();
            if (error == ErrorCode.None && _shares.Contains(group))
                error = ErrorCode.GroupIdNotFound;
            if (error == ErrorCode.None && !_consumers.IsLive(group))
                error = _groups.CheckOffsetDelete(group);
            if (error != ErrorCode.None)
                return (error, []);

            Func<string, bool> isRead = SubscriptionOf(group) ?? (_ => false);
            outcomes = [.. partitions.Select(
                one => isRead(one.Topic) ? ErrorCode.GroupSubscribedToTopic : ErrorCode.None)];
            OffsetRecord[] gone = [.. partitions
                .Where((one, i) => outcomes[i] == ErrorCode.None && _table.OffsetsOf(group).ContainsKey(one))
                .Select(one => new OffsetRecord(group, one, null))];
            append = RemoveAsync(OffsetExpiry.KeepingGroups(_table, IsLive, gone));
        }

        return (await append, outcomes);
    }

    /// <summary>
    /// Appends the tombstones of obsolete offsets and groups. Does nothing on an inactive coordinator.
    /// </summary>
    /// <param name="choose">
    /// Selects the records, given the table and a test for groups with current or pending members.
    /// </param>
    /// <param name="deleted">Gets a group and the number of its offsets, once they are deleted.</param>
    public void Forget(
        Func<GroupTable, Func<string, bool>, IReadOnlyList<GroupRecord>> choose, Action<string, int>? deleted = null)
    {
        lock (_gate)
        {
            if (Check() != ErrorCode.None)
                return;

            // If a write fails, the next expiry check finds the records again.
            _partition.Guard(table => _ = _partition.GuardAsync(ForgetAsync(choose(table, IsLive))), _table);
        }

        async Task ForgetAsync(IReadOnlyList<GroupRecord> tombstones)
        {
            if (await RemoveAsync(tombstones) != ErrorCode.None || deleted is null)
                return;
            foreach ((string group, int count) in tombstones.OfType<OffsetRecord>().CountBy(each => each.Group))
                deleted(group, count);
        }
    }

    /// <summary>Deletes expired offsets and groups. Does nothing on an inactive coordinator.</summary>
    public void Expire(OffsetExpiry expiry, Action<string, int>? deleted) =>
        Forget((table, isLive) => expiry.Select(table, isLive, SubscriptionOf), deleted);

    /// <summary>Reads the groups for an admin request. <paramref name="look"/> is called under the lock.</summary>
    public (ErrorCode Error, T? Found) Look<T>(Func<GroupViews, T> look)
    {
        lock (_gate)
        {
            return Check() is var error && error != ErrorCode.None
                ? (error, default)
                : (ErrorCode.None, look(new GroupViews(_table, _groups)));
        }
    }

    /// <summary>Loads a checkpoint, before any other call. Returns the partition's own state.</summary>
    public ReadOnlySpan<byte> Restore(ReadOnlySpan<byte> checkpoint)
    {
        lock (_gate)
            return GroupCheckpoint.Read(checkpoint, _table);
    }

    public void WriteCheckpoint(IBufferWriter<byte> into, ReadOnlySpan<byte> partition)
    {
        lock (_gate)
            GroupCheckpoint.Write(into, partition, _table);
    }

    /// <summary>An unreadable record stays in the log, and is logged and skipped.</summary>
    public IReadOnlyList<GroupRecord> Read(ReadOnlyMemory<byte> batch) =>
        GroupBatch.Read(batch, why => CoordinationLog.Unreadable(_resources.Logger, Id, why));

    public void Apply(IReadOnlyList<GroupRecord> records)
    {
        lock (_gate)
        {
            foreach (GroupRecord record in records)
                _table.Apply(record);
        }
    }

    /// <summary>
    /// Activates the coordinator: an entry of this leader's term is committed, and all earlier ones are applied.
    /// </summary>
    public void Lead(Term term)
    {
        lock (_gate)
        {
            _groups.End();
            _consumers.End();
            _shares.End();
            _term = term;
            _groups.Begin();
            _consumers.Begin();
            _shares.Begin();
        }
    }

    public void Depose()
    {
        lock (_gate)
        {
            _term = NoTerm;
            _groups.End();
            _consumers.End();
            _shares.End();
        }
    }

    /// <summary>Called when the replica has stopped.</summary>
    public void Close()
    {
        Depose();
        _budget.Close();
    }

    /// <summary>Whether the members may be reading a topic. Null for a group without members.</summary>
    private Func<string, bool>? SubscriptionOf(string group) =>
        _table.ConsumerOf(group) is { Members.IsEmpty: false } consumer
            ? consumer.Reads
            : _groups.SubscriptionOf(group);

    private ErrorCode CheckNow()
    {
        lock (_gate)
            return Check();
    }

    private ErrorCode Check()
    {
        if (_term != NoTerm && _partition.IsAttached)
            return ErrorCode.None;
        return _partition.Status is { IsLeader: true } ? ErrorCode.CoordinatorLoadInProgress : ErrorCode.NotCoordinator;
    }

    // A non-member can commit without an existing group, and a group without a generation has no members.
    private ErrorCode CheckCommit(
        string group, MemberClaim claim, IReadOnlyList<OffsetRecord> offsets, bool isTransactional)
    {
        if (_shares.Contains(group))
            return ErrorCode.GroupIdNotFound;
        if (_table.ConsumerOf(group) is { Members.IsEmpty: false } consumer)
        {
            // A producer that was given only the group id sends no member.
            if (isTransactional && claim is { Generation: -1, MemberId.Length: 0, InstanceId: null })
                return ErrorCode.None;
            return OwnsSinceClaimedEpoch(consumer, claim, offsets) ? ErrorCode.None : Check(consumer, claim);
        }

        if (_groups.Find(group) is null && _table.MetadataOf(group) is null)
        {
            if (claim.Generation < 0)
                return ErrorCode.None;

            // The sender may be the group's last member, and not know that it was removed. This makes it rejoin.
            if (_table.ConsumerOf(group) is not null || _table.OffsetsOf(group).Count > 0)
                return ErrorCode.UnknownMemberId;
            return ErrorCode.GroupIdNotFound;
        }

        LiveGroup live = _groups.Get(group);
        ErrorCode error = live.Group.CheckCommit(claim, isTransactional, _groups.Now);
        _groups.Settle(live);
        return error;
    }

    private void Expire(LiveGroup live)
    {
        lock (_gate)
            _groups.Expire(live);
    }

    // Every tombstone repeats the group id, so those of one group may not fit one batch.
    private async Task<ErrorCode> RemoveAsync(IReadOnlyList<GroupRecord> tombstones)
    {
        Task<ErrorCode>[] appends =
            [.. GroupBatch.Split(tombstones, Now, _partition.Settings.MaxMessageBytes).Select(b => AppendAsync(b))];
        foreach (Task<ErrorCode> append in appends)
        {
            if (await append is var error and not ErrorCode.None)
                return error;
        }

        return ErrorCode.None;
    }

    private Task<ErrorCode> AppendAsync(byte[] batch, Func<Term, ErrorCode>? condition = null)
    {
        var answer = new TaskCompletionSource<ErrorCode>(TaskCreationOptions.RunContinuationsAsynchronously);
        Append(batch, answer.SetResult, condition);
        return answer.Task;
    }

    private void Append(IReadOnlyList<GroupRecord> records, Action<ErrorCode> done, Action settled)
    {
        void Locked(Action told)
        {
            lock (_gate)
                told();
        }

        Append(GroupBatch.Of(records, Now), error => Locked(() => done(error)), settled: () => Locked(settled));
    }

    private void Append(
        byte[] batch, Action<ErrorCode> done, Func<Term, ErrorCode>? condition = null, Action? settled = null)
    {
        // After a coordinator takes over, a group's timer can fire before the replica is attached.
        bool isTooLarge = batch.Length > _partition.Settings.MaxMessageBytes;
        if (!_partition.IsAttached || isTooLarge)
        {
            done(isTooLarge ? ErrorCode.UnknownServerError : ErrorCode.CoordinatorNotAvailable);
            settled?.Invoke();
            return;
        }

        var proposal = new CoordinatorProposal(
            batch, _term, _partition.Settings.MinInSyncReplicas, _resources.Deadlines, done)
        {
            Condition = condition,
            Settled = settled,
        };
        proposal.Begin(_partition.Replica, _resources.Deadlines.After(_resources.Offsets.CommitTimeout));
    }
}
