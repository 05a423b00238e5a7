using System.Buffers;
using Broker.Model;
using Broker.Protocol;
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

// Who may do what, all under one lock for each partition of __consumer_offsets:
//   the group's owner       applies committed records, begins and ends a term of coordination
//   requests and timers     decide, and hand records to the group in the order of their decisions
// A coordinator answers from its term's first committed entry until its replica leads no more. A decision of one term
// is written in that term or never.

/// <summary>
/// The groups of one partition of __consumer_offsets: their state on any replica, coordinated by the leader.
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
            _table, resources, _budget, (records, done) => Append(records, done, () => { }), Expire);
        _consumers = new ConsumerGroups(_table, resources, topics, Append, Expire, _groups.Adopt);
        _shares = new ShareGroups(_gate, _table, resources, topics, Append);
        _topics = topics;
    }

    public PartitionId Id => _partition.Id;

    /// <summary>In which this replica coordinates; -1 while it does not.</summary>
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

    /// <summary>Appends offsets, all or none; answers when they are committed and applied here, or why not.</summary>
    /// <param name="offsets">None: only whether they could be committed.</param>
    public Task<ErrorCode> CommitAsync(string group, MemberClaim claim, IReadOnlyList<OffsetRecord> offsets)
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
                ? _budget.CommitAsync(group, offsets, isTransactional: false, () => AppendAsync(batch))
                : Task.FromResult(error);
        }
    }

    /// <summary>
    /// The same for offsets that are committed with a producer's transaction: pending until its marker is written.
    /// </summary>
    public async Task<ErrorCode> CommitAsync(
        string group, MemberClaim claim, TransactionClaim transaction, IReadOnlyList<OffsetRecord> offsets)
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
                ? _budget.CommitAsync(group, offsets, isTransactional: true, () => AppendAsync(batch, CheckOpen))
                : Task.FromResult(error);
        }

        return await append;

        ErrorCode CheckOpen(Term term) => TransactionFault.OfOffsets(
            _partition.CheckOpen(transaction.Producer, transaction.Epoch, token, term));
    }

    /// <summary>
    /// Linearizable: all that was committed before the call is seen. Null with NOT_COORDINATOR or
    /// COORDINATOR_LOAD_IN_PROGRESS, and where a claim is made that does not hold.
    /// </summary>
    /// <param name="claim">Null: whoever asks does not say that it is a member.</param>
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

    /// <summary>Deletes a group without members, and its offsets; answers when that is committed.</summary>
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

    /// <summary>Deletes offsets of topics that no member is subscribed to; one outcome for each.</summary>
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
            Func<string, bool> isRead = _ => false;
            if (error == ErrorCode.None && _consumers.IsLive(group))
                isRead = topic => _table.ConsumerOf(group)?.Topics.ContainsKey(topic) == true;
            else if (error == ErrorCode.None)
                error = _groups.CheckOffsetDelete(group, out isRead);
            if (error != ErrorCode.None)
                return (error, []);

            outcomes = [.. partitions.Select(
                one => isRead(one.Topic) ? ErrorCode.GroupSubscribedToTopic : ErrorCode.None)];
            OffsetRecord[] gone = [.. partitions
                .Where((one, i) => outcomes[i] == ErrorCode.None && _table.OffsetsOf(group).ContainsKey(one))
                .Select(one => new OffsetRecord(group, one, null))];
            append = RemoveAsync(OffsetExpiry.KeepingGroups(_table, IsLive, gone));
        }

        return (await append, outcomes);
    }

    /// <summary>Lets offsets go that nobody needs any more; nothing where this replica does not coordinate.</summary>
    /// <param name="choose">Of the table; told of each group whether it has members, or may soon have some.</param>
    public void Forget(Func<GroupTable, Func<string, bool>, IReadOnlyList<GroupRecord>> choose)
    {
        lock (_gate)
        {
            if (Check() != ErrorCode.None)
                return;

            // Those that are not written are found again the next time.
            _ = RemoveAsync(choose(_table, IsLive));
        }
    }

    /// <summary>What an operator is told: <paramref name="look"/> is called under the lock.</summary>
    public (ErrorCode Error, T? Found) Look<T>(Func<GroupViews, T> look)
    {
        lock (_gate)
        {
            return Check() is var error && error != ErrorCode.None
                ? (error, default)
                : (ErrorCode.None, look(new GroupViews(_table, _groups)));
        }
    }

    /// <summary>Before anything else: what a checkpoint says; returns what the partition itself remembers.</summary>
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

    /// <summary>A record that can't be read stays what it is in the log, and means nothing.</summary>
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

    /// <summary>An entry of the term in which this replica leads is committed, and all before it is applied.</summary>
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

    /// <summary>The replica has stopped.</summary>
    public void Close()
    {
        Depose();
        _budget.Close();
    }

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

    // Who is no member needs no group, and a group that has no generation has no members.
    private ErrorCode CheckCommit(
        string group, MemberClaim claim, IReadOnlyList<OffsetRecord> offsets, bool isTransactional)
    {
        if (_shares.Contains(group))
            return isTransactional ? ErrorCode.IllegalGeneration : ErrorCode.GroupIdNotFound;
        if (_table.ConsumerOf(group) is { Members.IsEmpty: false } consumer)
        {
            // A producer that was given only the group id sends no member.
            if (isTransactional && claim is { Generation: -1, MemberId.Length: 0, InstanceId: null })
                return ErrorCode.None;
            if (OwnsSinceClaimedEpoch(consumer, claim, offsets))
                return ErrorCode.None;

            // A producer's transaction knows of no epochs.
            ErrorCode claimed = Check(consumer, claim);
            return isTransactional && claimed == ErrorCode.StaleMemberEpoch ? ErrorCode.IllegalGeneration : claimed;
        }

        if (_groups.Find(group) is null && _table.MetadataOf(group) is null)
        {
            if (claim.Generation < 0)
                return ErrorCode.None;

            // The last of its members may have been given up before it heard of that: it joins again.
            if (_table.ConsumerOf(group) is not null || _table.OffsetsOf(group).Count > 0)
                return ErrorCode.UnknownMemberId;
            return isTransactional ? ErrorCode.IllegalGeneration : ErrorCode.GroupIdNotFound;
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
        // The timer of a group that was taken over may come before the replica is in its place.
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
