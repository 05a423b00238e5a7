using System.Buffers;
using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Discarding;
using Broker.Server.Partitions.Fencing;
using Broker.Server.Partitions.Producers;
using Broker.Server.Partitions.Reading;
using Broker.Server.Partitions.Remote;
using Broker.Server.Partitions.Teams;
using Broker.Server.Partitions.Transactions;
using Broker.Storage;

namespace Broker.Server.Partitions;

/// <summary>
/// One partition's replica on this broker: the Kafka semantics on top of its Raft log. The group's owner passes it
/// every entry and commit. Client calls come from any thread, and interact with the owner only through proposals and
/// published state, such as the high watermark and leadership.
/// </summary>
internal sealed class Partition : IReplicaStateMachine, IPartition
{
    private readonly PartitionResources _resources;
    private readonly Action<PartitionId> _leadershipChanged;
    private readonly WaiterList _waiters = new();
    private readonly LastLeadership _lastLed;
    private readonly PartitionReads _reads;
    private readonly BatchIntake _intake;
    private volatile TopicSettings _settings;
    private volatile IPartitionReplica? _replica;
    private volatile ReplicaStatus? _status;
    private long _clientBytes;
    private long _highWatermark;
    private long _lastStable;
    private int _ledTerm = -1;

    /// <param name="leadershipChanged">Called by the owner when the leader, term or ISR changes.</param>
    public Partition(
        PartitionId id, TopicSettings settings, PartitionResources resources, Action<PartitionId> leadershipChanged)
    {
        Id = id;
        _settings = settings;
        _lastLed = new LastLeadership(resources.Time);
        _resources = resources;
        _leadershipChanged = leadershipChanged;
        _reads = new PartitionReads(this, resources);
        _intake = new BatchIntake(this, resources);
        Gate = new TransactionGate(id, end => _ = EndTransactionAsync(end));
        Retired = new RetiredProducers(this, resources);
        Budget = new PartitionBudget(this, resources);
        Teams = new TeamGate(this, resources);
        Fence = new WriteFence(id.Topic, resources.Image);
    }

    public PartitionId Id { get; }

    public string Topic { get; init; } = "";

    /// <summary>It is being filled from a backup, and serves no clients. It is reopened afterwards.</summary>
    public bool IsRestoring { get; init; }

    /// <summary>The offset gaps with which it was opened.</summary>
    public OffsetGaps Gaps { get; init; } = OffsetGaps.None;

    /// <summary>The topic's settings, replaced as a whole when they change.</summary>
    public TopicSettings Settings => _settings;

    /// <summary>Replaced together with the settings.</summary>
    public QueueTerms Queue
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = QueueTerms.None;

    public long SizeInBytes => _replica?.SizeInBytes ?? 0;

    /// <summary>The bytes that clients have written and fetched here, which the balancer spreads.</summary>
    public long ClientBytes => Volatile.Read(ref _clientBytes);

    public LeaderView Leader => _status is { } status
        ? new LeaderView(status.Leader, status.Term)
        : new LeaderView(BrokerId.None, Term.Zero);

    public bool HasSteppedDown => _status is { IsLeader: false } status
        && status.Leader == BrokerId.None && LedTerm == status.Term;

    public bool HasLedLately => _status is { IsLeader: false } && _lastLed.WasLately;

    public ImmutableArray<BrokerId> InSync => _status?.InSync ?? [];

    public Offset HighWatermark => new(Volatile.Read(ref _highWatermark));

    /// <summary>The last stable offset. Never above a high watermark that is read after it.</summary>
    internal Offset LastStable => new(Volatile.Read(ref _lastStable));

    /// <summary>That of the share group that has the topic's name.</summary>
    internal QueueProgress Progress
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = QueueProgress.None;

    internal long BacklogBytes
    {
        get
        {
            QueueProgress progress = Queue.Kind.OwnsTopic ? Progress : QueueProgress.None;
            long all = Replica.BytesFrom(Offset.Max(progress.Start, Replica.LogStart));
            long mixed = progress.Finished == 0 ? 0 : all - Replica.BytesFrom(progress.FinishedEnd);
            return mixed <= 0 ? all : all - progress.ExemptBytes(mixed, _settings.MaxBacklogBytes);
        }
    }

    /// <summary>On the leader of a queue with a length limit, the offsets that are not waiting jobs; or -1.</summary>
    internal long NotWaiting
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = -1;

    internal bool IsAtSizeLimit => _settings.MaxBacklogBytes is >= 0 and long limit && BacklogBytes >= limit;

    internal bool IsFull => IsAtSizeLimit || ExceedsLength(HighWatermark, 1);

    /// <summary>The use of the size limit or of a length limit that refuses writes, whichever is higher.</summary>
    internal long UsedPercent => Math.Max(
        PercentOf(BacklogBytes, _settings.MaxBacklogBytes), PercentOf(WaitingBefore(HighWatermark), RefusingLength));

    private long RefusingLength => Queue.RefusingLength ?? -1;

    internal IRepeatFinder? RepeatFinder { private get; set; }

    private RepeatAdmission Repeats => field
        ?? Interlocked.CompareExchange(ref field, new(this, RepeatFinder!, _resources.Proposals), null) ?? field;

    internal TransactionIndex Transactions { get; } = new();

    internal TransactionEnds TransactionEnds =>
        field ?? Interlocked.CompareExchange(ref field, new TransactionEnds(this), null) ?? field;

    internal RemoteLog Remote { get; } = new();

    /// <summary>Whether some records exist only in remote storage, as far as this replica is concerned.</summary>
    internal bool HasEvicted => _replica is { } replica && replica.LogStart < replica.LocalStart;

    /// <summary>If set, only that copy may write. It comes from the current image.</summary>
    internal TopicCopyState? RunningCopy => _resources.Image().RunningCopyOf(Id.Topic);

    internal TransactionGate Gate { get; }

    internal RetiredProducers Retired { get; }

    /// <summary>On the group's loop. The producers whose open transactions hold acknowledgements here.</summary>
    internal Func<IEnumerable<ProducerId>>? HoldingProducers { get; set; }

    internal WriteFence Fence { get; }

    internal PartitionBudget Budget { get; }

    internal TeamGate Teams { get; }

    internal bool IsAttached => _replica is not null;

    /// <summary>Available only after <see cref="Attach"/>.</summary>
    internal IPartitionReplica Replica => _replica ?? throw new InvalidOperationException($"{Id} has no replica yet.");

    internal ReplicaStatus? Status => _status;

    /// <summary>
    /// The last term in which this replica was a ready leader since it was opened; -1 if none. Only such a replica
    /// knows a high watermark that is at least as high as any that clients have seen.
    /// </summary>
    internal Term LedTerm => new(Volatile.Read(ref _ledTerm));

    /// <summary>
    /// Whether fetches are served while no leader is known. The last leader serves them, because clients were sent to
    /// it. Other replicas do so only while no leader can be elected: a restarted one may know less than it reported
    /// before, and any leader would know more.
    /// </summary>
    internal bool ServesWithoutLeader => _status is { IsLeader: false, Abstains: false } status
        && status.Leader == BrokerId.None
        && (HasSteppedDown || _resources.HasLostMajority(Id));

    /// <summary>
    /// Whether consumers that fetched here when this replica led are still served: it keeps up with the new leader, or
    /// is about to learn of one.
    /// </summary>
    internal bool KeepsReaders => HasLedLately && _status is { Abstains: false, MustReopen: false } status
        && (status.Leader != BrokerId.None || _lastLed.WasJustNow) && !_resources.MayLag(Id, Leader);

    /// <summary>
    /// Whether this follower serves consumers in its rack. It must keep up with a leader, to learn the commit index.
    /// The records below its high watermark are in the log of every later leader.
    /// </summary>
    internal bool ServesNearReaders => _status is { IsLeader: false, Abstains: false, MustReopen: false } status
        && status.Leader != BrokerId.None && !_resources.MayLag(Id, Leader);

    /// <summary>Only the group's owner may use it.</summary>
    internal ProducerTable Producers { get; } = new();

    private long Now => _resources.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Attaches the started replica, after which clients can be served.</summary>
    public void Attach(IPartitionReplica replica)
    {
        _replica = replica;
        Interlocked.CompareExchange(ref _status, replica.Status, null);
        _waiters.WakeAll();
    }

    /// <summary>
    /// Whether the length limit refuses a batch at an offset. An empty queue takes any, because its producer could
    /// otherwise never send it.
    /// </summary>
    internal bool ExceedsLength(Offset end, int records) => RefusingLength is >= 0 and long limit
        && WaitingBefore(end) is var waiting && waiting + records > limit && (waiting > 0 || limit == 0);

    /// <summary>Runs a timer's or background task's step. An exception quarantines this replica. Any thread.</summary>
    public void Guard<T>(Action<T> step, T argument)
    {
        try
        {
            step(argument);
        }
        catch (Exception failure)
        {
            if (_replica?.TryQuarantine(failure) != true)
                throw;
        }
    }

    /// <summary>Fails this replica if a task that nobody awaits throws, unless a stop has ended that task.</summary>
    public async Task GuardAsync(Task background)
    {
        try
        {
            await background;
        }
        catch (Exception failure) when (failure is not (OperationCanceledException or ObjectDisposedException))
        {
            _replica?.Fail(failure);
        }
    }

    /// <summary>Wraps a timer's callback in <see cref="Guard"/>.</summary>
    public Action<T> Guarded<T>(Action<T> callback) => argument => Guard(callback, argument);

    /// <summary>Applies new topic settings to all later operations.</summary>
    public void Configure(TopicSettings settings)
    {
        if (settings == _settings)
            return;
        _settings = settings;
        _replica?.Configure(settings);

        // The log start of a tiered partition depends on the settings, the manifest and the evicted part.
        _waiters.WakeAll();
    }

    /// <summary>
    /// On the group's loop. Expires producers last active before the time, and returns their number.
    /// </summary>
    public int ExpireProducers(long before)
    {
        int count = Producers.Expire(before);
        if (count > 0)
            ProducersRemoved();
        return count;
    }

    /// <summary>On the group's loop. Frees the rest of the state of producers that have left the table.</summary>
    public void ProducersRemoved()
    {
        Gate.Forget(producer => !Producers.Contains(producer), Leader.Epoch);
        Budget.Recount();
    }

    /// <summary>On the group's loop. From now on, remote storage serves the records below this offset.</summary>
    public void Evict(Offset below)
    {
        Remote.EvictedBelow = below;
        Transactions.Forget(below);
        Budget.Recount();
        _waiters.WakeAll();
    }

    public ValueTask<ProduceOutcome> ProduceAsync(in ProduceBatch batch, short acks, long deadline) =>
        ProduceAsync(batch, new AppendOptions(acks, deadline));

    internal ValueTask<ProduceOutcome> ProduceAsync(in ProduceBatch batch, in AppendOptions terms)
    {
        if (_replica is null || _status is not { IsLeader: true } || IsRestoring)
            return ValueTask.FromResult(new ProduceOutcome(PartitionFault.NotLeader));

        CountClientBytes(batch.Length);
        return _intake.ProduceAsync(batch, terms);
    }

    public void CountClientBytes(long bytes) => Interlocked.Add(ref _clientBytes, bytes);

    /// <summary>
    /// Proposes a validated batch. A transactional one must have passed the gate. During a restore, even the broker's
    /// own batches, such as dead letters, must wait: they would take the offsets of restored records.
    /// </summary>
    internal ValueTask<ProduceOutcome> Begin(
        in ProduceBatch batch, in RecordBatchHeader header, in AppendOptions terms) =>
        IsRestoring || _resources.IsSealed ? ValueTask.FromResult(new ProduceOutcome(PartitionFault.NotLeader))
        : RefusingLength >= 0 && RepeatFinder is { Deduplicates: true } ? Repeats.BeginAsync(batch, header, terms)
        : _resources.Proposals.Rent().Begin(this, batch, header, terms);

    /// <summary>Obtains a token for appending a coordinator's own records within a transaction.</summary>
    internal Task<(PartitionFault Fault, TransactionToken Token)> EnterAsync(in TransactionClaim claim)
    {
        var answer = new TaskCompletionSource<(PartitionFault, TransactionToken)>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        if (_resources.Verifier is { } verifier)
        {
            Gate.Enter(verifier, claim, Leader.Epoch, (fault, token) => answer.SetResult((fault, token)));
        }
        else
        {
            answer.SetResult((PartitionFault.Unsupported, default));
        }

        return answer.Task;
    }

    /// <summary>OWNER. Checks whether a coordinator's transactional records may be appended now.</summary>
    internal PartitionFault CheckOpen(ProducerId producer, short epoch, in TransactionToken token, Term term)
    {
        var records = new ProducerBatch(producer, epoch, -1, 1, Offset.Zero, 0) { IsTransactional = true };
        if (Producers.Check(records, out _) != SequenceVerdict.Accept)
            return PartitionFault.InvalidProducerEpoch;
        if (Budget.Admit(records, default) is not null)
            return PartitionFault.OverBudget;
        return Gate.Check(producer, epoch, token, term, Producers);
    }

    /// <summary>
    /// Appends a transaction's marker, if this replica leads and the marker is still needed. During a restore it would
    /// take the offset of a record, so the coordinator must retry.
    /// </summary>
    internal Task<EndOutcome> EndTransactionAsync(in TransactionEnd end) =>
        _replica is { } replica && _status is { IsLeader: true } && !IsRestoring
            ? new MarkerProposal(this, end, Now).Begin(replica)
            : Task.FromResult(EndOutcome.NotLeader);

    public ValueTask<FetchOutcome> ReadAsync(FetchPosition position, int maxBytes, bool atLeastOne, LogSlices into) =>
        _replica is { } replica && !IsRestoring
            ? _reads.ReadAsync(replica, position, maxBytes, atLeastOne, into)
            : ValueTask.FromResult(PartitionReads.Refuse(PartitionFault.NotLeader));

    public long Changes => _waiters.Changes;

    long? IPartition.Changes => Changes;

    public void Watch(PartitionWaiter waiter) => _waiters.Add(waiter);

    public void Unwatch(PartitionWaiter waiter) => _waiters.Remove(waiter);

    /// <summary>Makes waiting fetches read again, as after a download from remote storage.</summary>
    public void WakeReaders() => _waiters.WakeAll();

    public ValueTask<OffsetOutcome> LookUpAsync(long timestamp, Term expectedEpoch, bool readCommitted) =>
        _replica is { } replica && !IsRestoring
            ? _reads.LookUpAsync(replica, timestamp, expectedEpoch, readCommitted)
            : ValueTask.FromResult(PartitionReads.RefuseLookUp(PartitionFault.NotLeader));

    public Task<DeleteOutcome> DeleteRecordsAsync(Offset? before, TimeSpan patience, CancellationToken cancellation) =>
        DeleteRecordsAsync(before, followsSource: false, patience, cancellation);

    /// <param name="followsSource">A running copy deletes what its source has deleted.</param>
    internal async Task<DeleteOutcome> DeleteRecordsAsync(
        Offset? before, bool followsSource, TimeSpan timeout, CancellationToken cancellation)
    {
        if (_replica is not { } replica || _status is not { IsLeader: true } || IsRestoring)
            return DeleteOutcome.Refused(PartitionFault.NotLeader);
        if (RunningCopy is null ? followsSource || !_settings.Deletes : !followsSource)
            return DeleteOutcome.Refused(PartitionFault.Policy);

        Task<DeletionAnswer> deletion = DeleteAndReportAsync();
        if (!await deletion.WithinAsync(timeout, _resources.Time, cancellation))
            return DeleteOutcome.Refused(PartitionFault.TimedOut);

        DeletionAnswer answer = await deletion;
        return answer.Outcome == DeletionOutcome.Done
            ? new DeleteOutcome(PartitionFault.None, Offset.Max(answer.LogStart, replica.LogStart))
            : DeleteOutcome.Refused(FaultOf(answer.Outcome));

        // The deletion may commit after the request's timeout.
        async Task<DeletionAnswer> DeleteAndReportAsync()
        {
            DeletionAnswer result = await replica.DeleteRecordsAsync(before);
            _resources.Deletions?.Add(
                $"{Topic}-{Id.Index}", DiscardReason.DeleteRecords, result.Deleted,
                followsSource ? "the log start of the copy's source" : "a client's request", result.LogStart);
            return result;
        }
    }

    public ValueTask<EpochEndOutcome> EndOfEpochAsync(Term epoch, Term currentEpoch) => ValueTask.FromResult(
        _replica is { } replica
            ? _reads.EndOfEpoch(replica, epoch, currentEpoch)
            : new EpochEndOutcome(PartitionFault.NotLeader, PartitionReads.NoEpochEnd));

    public Task<ProducersOutcome> ProducersAsync() =>
        _replica is { } replica
            ? new ProducersQuery(Producers).AskAsync(replica)
            : Task.FromResult(new ProducersOutcome(PartitionFault.NotLeader, []));

    public async ValueTask<GroupView?> ViewAsync(CancellationToken cancellation) =>
        _replica is { } replica && await replica.ViewAsync(cancellation) is { } view
            ? await ViewReads.CompleteAsync(view, replica, _resources.DiskReads)
            : null;

    private static long PercentOf(long used, long limit) => limit < 0 ? 0 : limit == 0 ? 100 : 100 * used / limit;

    private long WaitingBefore(Offset end)
    {
        long notWaiting = NotWaiting is >= 0 and long known ? known : Progress.Start.Value + Progress.Finished;
        return Math.Max(0, end.Value - Math.Max(notWaiting, Replica.LogStart.Value));
    }

    private static ValueTask<ProduceOutcome> Refuse(PartitionFault fault, string message) =>
        ValueTask.FromResult(new ProduceOutcome(fault) { Message = message });

    private static PartitionFault FaultOf(DeletionOutcome outcome) => outcome switch
    {
        DeletionOutcome.OutOfRange => PartitionFault.OffsetOutOfRange,
        DeletionOutcome.Busy => PartitionFault.Busy,
        DeletionOutcome.Unknown => PartitionFault.TimedOut,
        _ => PartitionFault.NotLeader,
    };

    /// <summary>Proposes a validated batch, after verifying its transaction if it has one.</summary>
    internal ValueTask<ProduceOutcome> Enter(
        in ProduceBatch batch, in RecordBatchHeader header, in AppendOptions terms)
    {
        if (!header.Attributes.IsTransactional)
            return Begin(batch, header, terms);
        if (_resources.Verifier is not { } verifier)
            return Refuse(PartitionFault.Unsupported, "Transactions are not supported.");
        if (batch.TransactionalId is not { } id)
            return Refuse(PartitionFault.UnknownTransaction, "A transactional batch needs a transactional id.");

        Term term = Leader.Epoch;
        if (Gate.TryEnter(header.ProducerId, header.ProducerEpoch, term, out TransactionToken token))
            return Begin(batch, header, terms with { Token = token });

        var waiting = new TransactionalProduce(this, batch, header, terms);
        var claim = new TransactionClaim(id, header.ProducerId, header.ProducerEpoch, batch.JoinsTransaction);
        Gate.Enter(verifier, claim, term, waiting.Entered);
        return new ValueTask<ProduceOutcome>(waiting.Answer);
    }

    void IReplicaStateMachine.Restore(ReadOnlySpan<byte> checkpoint)
    {
        checkpoint = Fence.Restore(Remote.Restore(checkpoint));
        checkpoint = ProducerCheckpoint.ReadOmittedBelow(checkpoint, out Offset omittedBelow);
        if (!ProducerCheckpoint.TryDecode(
            checkpoint, out var state, out ProducerId forgotten, out List<AbortedTransaction> aborted))
        {
            // Starting without this state would expose aborted records to consumers.
            throw new StorageException(
                $"The checkpoint of {Id} has an unsupported format: upgrade this broker, or delete the checkpoint file "
                + "to rebuild its state from the log or the partition leader.");
        }

        Producers.Restore(state, forgotten);
        Transactions.Restore(
            state.Where(each => each.Value.IsOpen)
                .Select(each => KeyValuePair.Create(each.Key, each.Value.OpenSince)),
            aborted,
            omittedBelow);
        Transactions.Forget(Remote.EvictedBelow);
        Budget.Recount();
    }

    void IReplicaStateMachine.Appended(in LogEntry entry, bool recovering)
    {
        if (entry.Kind == EntryKind.RemoteManifest)
            Remote.Appended(entry);
        else if (entry.Kind == EntryKind.WriteFence)
            Fence.Appended(entry);
        if (entry.Kind != EntryKind.Data)
            return;

        RecordBatchHeader header = RecordBatchHeader.Read(entry.Payload.Span);
        if (!header.IsIdempotent)
            return;
        if (header.Attributes.IsControl)
        {
            Ended(header, entry);
            return;
        }

        Producers.Appended(ProducerBatch.Of(header, entry.Offset), entry.Index, Now);
        Budget.Recount();
        if (header.Attributes.IsTransactional)
            Transactions.Written(entry.Index, header.ProducerId, entry.Offset);
    }

    void IReplicaStateMachine.Truncated(LogIndex from, Offset nextOffset)
    {
        Producers.Truncated(from);
        Transactions.Truncated(from);
        Remote.Truncated(from);
    }

    void IReplicaStateMachine.Committed(LogIndex commit, Offset highWatermark)
    {
        Producers.Committed(commit);
        Transactions.Committed(commit);
        RemoteManifest? manifest = Remote.Manifest;
        Remote.Committed(commit);
        Budget.Committed();
        if (!ReferenceEquals(manifest, Remote.Manifest))
            _waiters.WakeAll();
        if (highWatermark.Value <= _highWatermark)
            return;
        // Readers load these in the opposite order, so they never see a last stable offset above the high watermark.
        Offset stable = Offset.Min(Transactions.FirstOpen ?? highWatermark, highWatermark);
        Volatile.Write(ref _highWatermark, highWatermark.Value);
        Volatile.Write(ref _lastStable, stable.Value);
        _waiters.WakeAll();
    }

    void IReplicaStateMachine.StatusChanged(ReplicaStatus status)
    {
        if (status.IsLeaderReady)
            Volatile.Write(ref _ledTerm, status.Term.Value);
        if (!status.IsLeader && _status is { IsLeader: true })
            _lastLed.Ended();
        _status = status;
        _leadershipChanged(Id);
        _waiters.WakeAll();
    }

    void IReplicaStateMachine.LeaderReady(Term term)
    {
        Retired.Report(term);
        _waiters.WakeAll();
    }

    void IReplicaStateMachine.LogStartMoved(Offset logStart)
    {
        Transactions.Forget(logStart);
        Budget.Recount();
        _waiters.WakeAll();
    }

    void IReplicaStateMachine.WriteCheckpoint(IBufferWriter<byte> into)
    {
        Remote.WriteCheckpoint(into);
        Fence.WriteCheckpoint(into);
        ProducerCheckpoint.WriteOmittedBelow(into, Transactions.OmittedBelow);
        into.Write(ProducerCheckpoint.Encode(
            Producers.CommittedState(), Producers.Forgotten, Transactions.AllAborted()));
    }

    private void Ended(in RecordBatchHeader header, in LogEntry entry)
    {
        if (TransactionMarker.Read(entry.Payload) is not { } marker)
            return;

        Producers.Ended(
            header.ProducerId, header.ProducerEpoch, marker.CoordinatorEpoch, marker.Number, entry.Index, Now);
        Transactions.Ended(entry.Index, header.ProducerId, entry.Offset, isAbort: !marker.IsCommit);
    }
}
