using System.Buffers;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Budgets;
using Broker.Server.Coordination;
using Broker.Server.Groups;
using Broker.Server.Partitions;
using Broker.Server.Security;
using Broker.Server.Transactions.Log;
using Broker.Server.Transactions.Rules;
using Broker.Storage;
using Given = (Broker.Protocol.ErrorCode Error, Broker.Model.ProducerId Producer, short Epoch);

namespace Broker.Server.Transactions;

// Threading: each partition of __transaction_state has one lock, which these callers take:
//   requests, timers, markers   make decisions with TransactionRules, and propose their records in the same order
//   the Raft group's owner      applies committed records, which starts the transaction's markers or timer
// An id has at most one record in flight: until the Raft group has finished with it, nothing else is decided for that
// id. A decision is written in the term in which it was made, or never.

/// <summary>
/// The transactional ids of one __transaction_state partition. Every replica has their state, and the leader
/// coordinates them.
/// </summary>
internal sealed partial class TransactionCoordinator : ICoordinator<TransactionRecord>
{
    private const byte CheckpointVersion = 0x54;
    private static readonly Term NoTerm = new(-1);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(200);

    private readonly Partition _partition;
    private readonly TransactionResources _resources;
    private readonly Lock _gate = new();
    private readonly TransactionTable _table;
    private readonly HashSet<string> _underway = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, OpenTransaction> _open = new(StringComparer.Ordinal);
    private readonly HashSet<string> _committing = new(StringComparer.Ordinal);
    private readonly CommitHistory _history = new();
    private readonly TransactionBudget _budget;
    private long _commits;
    private CancellationTokenSource _led = new();
    private Term _term = NoTerm;

    public TransactionCoordinator(Partition partition, TransactionResources resources)
    {
        (_partition, _resources, _budget) = (partition, resources, new TransactionBudget(resources.Budgets));
        _table = new TransactionTable(_budget.Count);
    }

    public PartitionId Id => _partition.Id;

    public Term Term
    {
        get
        {
            lock (_gate)
                return _term;
        }
    }

    public long Bytes => _table.IdBytes + _table.PartitionBytes;

    private long Now => _resources.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public Task<ErrorCode> EndAsync(string id, ProducerId producer, short epoch, bool commit) => WhenItMayEndAsync(
        id, () => DecideAsync(id, (state, now) => IsRetired(state)
            ? RetiredIdRules.End(state, producer, epoch, commit, IsSingleUse(id, state))
            : TransactionRules.End(state, producer, epoch, commit, now)));

    /// <summary>Ends a transaction, and returns the producer id and epoch for the next one (KIP-890).</summary>
    public Task<Given> EndAndRenewAsync(
        string id, ProducerId producer, short epoch, bool commit, CancellationToken cancellation)
    {
        return WhenItMayEndAsync(id, () => GiveAsync(id, Decide, cancellation));

        TransactionDecision Decide(TransactionState? state, ProducerId? fresh, long now)
        {
            if (IsRetired(state))
                return RetiredIdRules.EndAndRenew(state, producer, epoch, commit, fresh, now);

            TransactionDecision decision = TransactionRules.EndAndRenew(state, producer, epoch, commit, fresh, now);
            bool reserves = _backToBack.Contains(id) && MayOverlap(id);
            return reserves ? TransactionRules.Reserve(decision, now) : decision;
        }
    }

    /// <summary>Returns an id's state after a read barrier. Null on an error, or if the id is unknown.</summary>
    public async Task<(ErrorCode Error, TransactionState? State)> DescribeAsync(string id)
    {
        (ErrorCode error, TransactionState? state) = Find(id);
        if (error == ErrorCode.None)
            error = await ConfirmAsync();
        return error == ErrorCode.None ? (error, state) : (error, null);
    }

    /// <summary>Returns an id's state without a read barrier, so it is stale if a new leader has taken over.</summary>
    internal (ErrorCode Error, TransactionState? State) Find(string id)
    {
        lock (_gate)
            return Check() is var error && error != ErrorCode.None ? (error, null) : (error, Current(id));
    }

    /// <summary>Lists the transactional ids that this replica coordinates, sorted by id.</summary>
    public (ErrorCode Error, IReadOnlyList<TransactionState> States) List()
    {
        lock (_gate)
        {
            // A follower returns an empty list, because the leader's broker lists these ids.
            if (Check() is var error && error != ErrorCode.None)
                return (error == ErrorCode.NotCoordinator ? ErrorCode.None : error, []);
            return (error, [.. _table.All.Select(state => Current(state.Id)!)]);
        }
    }

    /// <summary>Null unless this replica coordinates.</summary>
    public CommitCount? CountCommits()
    {
        lock (_gate)
        {
            // A restore aborts what is open, so a backup need not wait for the markers of an abort.
            bool isDrained = _committing.Count == 0 && _markers.Values.All(each => each.IsDone || !each.IsCommit);
            return Check() != ErrorCode.None
                ? null
                : new CommitCount(_term, _commits, isDrained, _partition.HighWatermark);
        }
    }

    /// <summary>The partitions of the commits from an offset of this log on; null if they are not known.</summary>
    public TopicPartition[]? CommittedSince(Offset offset)
    {
        lock (_gate)
            return _history.Since(offset, _partition.HighWatermark);
    }

    /// <summary>Deletes the ids that are unused since that time. Does nothing on an inactive coordinator.</summary>
    public void Expire(long before, Action? deleted = null) =>
        _partition.Guard(time => ExpireUnused(time, deleted), before);

    private void OnTimeout(OpenTransaction open) => _partition.Guard(TimeOut, open);

    private void ExpireUnused(long before, Action? deleted)
    {
        lock (_gate)
        {
            if (Check() != ErrorCode.None)
                return;
            foreach (TransactionState state in _table.All.Where(state => TransactionRules.IsUnused(state, before)))
            {
                if (!_underway.Contains(state.Id))
                    Write(new TransactionRecord(state.Id, null), Written);
            }
        }

        void Written(ErrorCode error)
        {
            if (error == ErrorCode.None)
                deleted?.Invoke();
        }
    }

    public ReadOnlySpan<byte> Restore(ReadOnlySpan<byte> checkpoint)
    {
        if (checkpoint.IsEmpty || checkpoint[0] != CheckpointVersion)
            throw new StorageException("The transaction coordinator checkpoint has an unsupported format.");

        lock (_gate)
        {
            _table.Clear();
            ReadOnlySpan<byte> bytes = checkpoint[1..];
            ReadOnlySpan<byte> partition = CoordinatorCheckpoint.Read(ref bytes, (key, value) =>
            {
                if (TransactionRecordCodec.Decode(key, value) is { } record)
                    _table.Apply(record);
            });
            return partition;
        }
    }

    public void WriteCheckpoint(IBufferWriter<byte> into, ReadOnlySpan<byte> partition)
    {
        lock (_gate)
        {
            CoordinatorCheckpoint.Write(into, CheckpointVersion, partition, _table.All.Count, _table.All.Select(
                state => TransactionRecordCodec.Encode(new TransactionRecord(state.Id, state))));
        }
    }

    public IReadOnlyList<TransactionRecord> Read(ReadOnlyMemory<byte> batch) => CoordinatorBatch.Read(
        batch, TransactionRecordCodec.Decode, why => CoordinationLog.Unreadable(_resources.Logger, Id, why));

    public void Advance(Offset first, Offset next)
    {
        lock (_gate)
            _history.Advance(first, next);
    }

    public void Apply(IReadOnlyList<TransactionRecord> records)
    {
        lock (_gate)
        {
            foreach (TransactionRecord record in records)
            {
                _table.Apply(record);
                if (record.State is null)
                    _freed.Add(record.Id);
                if (record.State is { Status: TransactionStatus.PrepareCommit } committing)
                    _history.Committed(committing.Partitions);
                DropDeferred(record.Id);
                if (_term != NoTerm)
                    Follow(record.Id);
            }
        }
    }

    public void Lead(Term term)
    {
        lock (_gate)
        {
            Resign();
            (_term, _led) = (term, new CancellationTokenSource());
            foreach (TransactionState state in _table.All)
            {
                if (state.Reserved is not null)
                    Defer(TransactionRules.Presume(state, Now));
                Follow(state.Id);
            }
        }
    }

    public void Depose()
    {
        lock (_gate)
            Resign();
    }

    /// <summary>Called when the replica has stopped.</summary>
    public void Close()
    {
        Depose();
        _budget.Close();
    }

    private static Given Refuse(ErrorCode error) => (error, ProducerId.None, -1);

    private void Resign()
    {
        _term = NoTerm;
        _led.Cancel();
        foreach (OpenTransaction open in _open.Values)
            _resources.Deadlines.Remove(open);
        _open.Clear();
        foreach (DeferredState deferred in _deferred.Values)
            _resources.Deadlines.Remove(deferred);
        _deferred.Clear();
        _writingDeferred.Clear();
        _markers.Clear();
        _backToBack.Clear();
        _underway.Clear();
        _committing.Clear();
        _admissions.Refuse(ErrorCode.NotCoordinator);
        _settlements.End();
    }

    private ErrorCode Check()
    {
        if (_term != NoTerm && _partition.IsAttached)
            return ErrorCode.None;
        return _partition.Status is { IsLeader: true } ? ErrorCode.CoordinatorLoadInProgress : ErrorCode.NotCoordinator;
    }

    // A rule may need an unused producer id, which cannot be allocated under the lock.
    private async Task<Given> GiveAsync(
        string id,
        Func<TransactionState?, ProducerId?, long, TransactionDecision> rule,
        CancellationToken cancellation,
        BudgetClient client = default)
    {
        ProducerId? fresh = null;
        while (true)
        {
            TransactionDecision decision = default;
            TransactionState? given = null;
            ErrorCode error = await DecideAsync(id, (state, now) =>
            {
                decision = rule(state, fresh, now);
                given = decision.Next ?? state;
                return decision;
            }, client);
            if (!decision.NeedsProducerId)
                return error == ErrorCode.None ? (error, given!.Heir.Producer, given.Heir.Epoch) : Refuse(error);

            fresh = await _resources.NextProducerId(cancellation);
            if (fresh is null)
                return Refuse(ErrorCode.CoordinatorNotAvailable);
        }
    }

    private Task<ErrorCode> DecideAsync(
        string id, Func<TransactionState?, long, TransactionDecision> rule, BudgetClient client = default)
    {
        lock (_gate)
        {
            ErrorCode error = Check();
            if (error == ErrorCode.None && _underway.Contains(id))
                error = ErrorCode.ConcurrentTransactions;
            if (error != ErrorCode.None)
                return Task.FromResult(error);

            TransactionDecision decision = rule(Current(id), Now);
            if (decision.Next is not { } next)
                return decision.Error == ErrorCode.None ? ConfirmAsync() : Task.FromResult(decision.Error);

            return _table.Find(id) is not null || ReplacesOlderIds(id)
                ? WriteAsync()
                : _budget.AddId(id, client, WriteAsync) ?? Task.FromResult(ErrorCode.PolicyViolation);

            Task<ErrorCode> WriteAsync()
            {
                var answer = new TaskCompletionSource<ErrorCode>(TaskCreationOptions.RunContinuationsAsynchronously);
                Write(
                    new TransactionRecord(id, next),
                    written => answer.SetResult(written == ErrorCode.None ? decision.Error : written));
                return answer.Task;
            }
        }
    }

    // A committed write proves leadership. Without one a read barrier must, since a successor may have newer state.
    private async Task<ErrorCode> ConfirmAsync() =>
        await _partition.Replica.ReadBarrierAsync(CancellationToken.None) ? ErrorCode.None : ErrorCode.NotCoordinator;

    private void Write(TransactionRecord record, Action<ErrorCode> done)
    {
        // A successor may find this record in place of the reservation, whatever its outcome is here.
        if (_deferred.TryGetValue(record.Id, out DeferredState? deferred))
            deferred.State = deferred.State with { Reserved = null };
        if (record.State is { Status: not TransactionStatus.PrepareCommit, Reserved: not null } reserving)
            record = record with { State = reserving with { Reserved = null } };

        if (record.State is { Status: TransactionStatus.PrepareCommit })
        {
            _commits++;
            _committing.Add(record.Id);
        }

        Propose([record], done);
    }

    private void Propose(TransactionRecord[] records, Action<ErrorCode> done)
    {
        foreach (TransactionRecord record in records)
            _underway.Add(record.Id);
        byte[] batch = CoordinatorBatch.Of(records.Select(TransactionRecordCodec.Encode), Now);
        Term term = _term;
        var proposal = new CoordinatorProposal(
            batch, term, _partition.Settings.MinInSyncReplicas, _resources.Deadlines, done)
        {
            Settled = () => Array.ForEach(records, record => Settled(record.Id, term)),
        };
        proposal.Begin(_partition.Replica, _resources.Deadlines.After(_resources.WriteTimeout));
    }

    // Only now is it certain whether the record was committed in this term.
    private void Settled(string id, Term term)
    {
        lock (_gate)
        {
            if (_term != term)
                return;
            _underway.Remove(id);
            _committing.Remove(id);
            _writingDeferred.Remove(id);
            Follow(id);
        }
    }

    // Starts the markers, timer and admissions that the id's state requires. Idempotent.
    private void Follow(string id)
    {
        TransactionState? state = FollowMarkers(id);
        if (_open.TryGetValue(id, out OpenTransaction? open)
            && (state is not { Status: TransactionStatus.Ongoing } || state.Number != open.Number))
        {
            _resources.Deadlines.Remove(open);
            _open.Remove(id);
        }

        if (state is { Status: TransactionStatus.Ongoing } && !_open.ContainsKey(id))
            Arm(new OpenTransaction(id, state.Number, OnTimeout), TimeSpan.FromMilliseconds(state.Timeout));
        if (_underway.Contains(id))
            return;

        if (state is not { Status: TransactionStatus.Ongoing })
            _backToBack.Remove(id);
        _settlements.Settled(id);
        Admit(id);
    }
}
