using System.Buffers;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Budgets;
using Broker.Server.Configuration;
using Broker.Server.Coordination;
using Broker.Server.Partitions;
using Broker.Server.Queues.State;
using Broker.Storage;

namespace Broker.Server.Queues;

/// <summary>
/// Adds share state to a partition's replica. Every replica applies the committed changes, so a new leader has nothing
/// to load. The state machine methods run on the group's loop; the public ones are thread-safe.
/// </summary>
internal sealed class ShareReplica(Partition partition, string topic, QueueResources resources)
    : IReplicaStateMachine, IQueueStore, IRepeatFinder
{
    /// <summary>Up to 20% more groups are admitted, subject to their <see cref="FairShare"/>.</summary>
    public const int MaxGroups = 1_000;

    /// <summary>Distinct from the first byte of every other checkpoint.</summary>
    private const byte CheckpointVersion = 0x51;

    private static readonly Term AnyEpoch = new(-1);

    private readonly Lock _gate = new();

    // These are null on a partition that no share group reads.
    private SortedDictionary<string, ShareLedger>? _committed;
    private UncommittedRecords<Change>? _uncommitted;
    private Dictionary<string, SharePartition>? _led;
    private Term? _term;
    private LogGaps? _gaps;

    // No marker is at or after this offset.
    private long _markersEnd;

    // The keys of _committed for other threads, and the groups that the budget and the metrics count.
    private string[] _stored = [];
    private string[] _counted = [];
    private bool _isClosed;

    public Partition Partition => partition;

    /// <summary>On the leader of a queue, as of the last pass of the <see cref="QueueCleaner"/>.</summary>
    public SlowestReader? SlowestReader { get; set; }

    /// <summary>Is notified when this replica starts to lead a share group.</summary>
    public ShareReplicas? Owner { get; set; }

    public string Topic => topic;

    public ShareBudget Budget { get; } = new(resources.MaxEntries, resources.Budgets.ShareState, topic);

    public PartitionId Id => partition.Id;

    public QueueTerms Terms => partition.Queue;

    public OffsetGaps OffsetGaps { get; } = resources.Cluster.Image.GapsOf(partition.Id);

    public LogGaps Gaps
    {
        get
        {
            lock (_gate)
                return _gaps ??= new(this, _markersEnd, resources);
        }
    }

    public bool IsAttached => partition.IsAttached;

    public long LogStart => partition.Replica.LogStart.Value;

    public long LocalStart => partition.Replica.LocalStart.Value;

    /// <summary>The high watermark. Use it on the group's loop.</summary>
    public long CommittedEnd { get; private set; }

    /// <summary>Whether the last pass of the <see cref="QueueCleaner"/> threw.</summary>
    public bool HasCleanupFailed { get; set; }

    public bool IsLeading
    {
        get
        {
            lock (_gate)
                return _term is not null && partition.IsAttached;
        }
    }

    private IReplicaStateMachine Inner => partition;

    private SortedDictionary<string, ShareLedger> Ledgers => _committed ??= new(StringComparer.Ordinal);

    public long EndOf(bool readCommitted) => (readCommitted ? partition.LastStable : partition.HighWatermark).Value;

    public QueueRules ConfigOf(string group, ClusterImage image) =>
        resources.Options.At(image).Groups.Share.For(group, image);

    public ValueTask<FetchOutcome> ReadAsync(long offset, int maxBytes, bool readCommitted, LogSlices into) =>
        partition.ReadAsync(new(new(offset), AnyEpoch, AnyEpoch, readCommitted), maxBytes, atLeastOne: true, into);

    /// <param name="found">Null on an error, or if the group is unknown here and is not to be created.</param>
    public ErrorCode Find(string group, bool create, out SharePartition? found) =>
        Find(group, create, out found, out _);

    /// <param name="refusal">The reason for POLICY_VIOLATION.</param>
    public ErrorCode Find(string group, bool create, out SharePartition? found, out string? refusal)
    {
        (found, refusal) = (null, null);
        lock (_gate)
        {
            if (_term is not { } term || !partition.IsAttached)
                return ErrorCode.NotLeaderOrFollower;
            bool isQueue = Terms.Kind.OwnsTopic && group == topic;
            if (_led?.TryGetValue(group, out found) == true || !(create || isQueue))
                return ErrorCode.None;
            refusal = isQueue ? null : Admit(group);
            if (refusal is not null)
                return ErrorCode.PolicyViolation;

            (_led ??= [])[group] = found = Lead(group, term, null);
            Owner?.Review(Id);
            CountGroups();
            return ErrorCode.None;
        }
    }

    /// <summary>False if <see cref="Led"/> is empty. Takes no lock, because every gauge reads it.</summary>
    public bool MayLeadGroups => Volatile.Read(ref _led) is not null || (_term.HasValue && Terms.Kind.OwnsTopic);

    /// <summary>Includes a queue's own group, even before its first fetch.</summary>
    public SharePartition[] Led()
    {
        lock (_gate)
        {
            if (Terms.Kind.OwnsTopic)
                Find(topic, create: true, out _);
            return _led is null ? [] : [.. _led.Values];
        }
    }

    bool IRepeatFinder.Deduplicates => RuleResolver.Deduplicates(resources.Cluster.Image, topic);

    async ValueTask<bool> IRepeatFinder.HasOnlyRepeatsAsync(ReadOnlyMemory<byte> batch) =>
        Find(topic, create: false, out SharePartition? share) == ErrorCode.None && share is not null
        && await MessageIds.FindAsync(share, MessageIds.In(batch)) is [_, ..] found && !found.Contains(false);

    /// <summary>A group's first unfinished offset; 0 if it is not known here.</summary>
    public long StartOf(string group) =>
        Find(group, create: false, out SharePartition? share) == ErrorCode.None ? share?.Start ?? 0 : 0;

    /// <summary>Frees a share-partition whose deletion is committed, unless it is in use again.</summary>
    public void Forget(SharePartition deleted)
    {
        lock (_gate)
        {
            if (_led?.GetValueOrDefault(deleted.Group) == deleted && deleted.TryRetire())
                _led!.Remove(deleted.Group);
            CountGroups();
        }
    }

    /// <summary>The first offset that retention must keep, because a group still needs it.</summary>
    /// <remarks>Call it on the group's loop. A leader that is not ready keeps everything.</remarks>
    public Offset? RetainedFrom() =>
        !IsLeading ? Offset.Zero
        : Led().Min(led => led.RetainedFrom) is { } first && first < partition.Replica.NextOffset.Value ? new(first)
        : null;

    /// <summary>On the group's loop. The producers whose open transactions hold acknowledgements here.</summary>
    public IEnumerable<ProducerId> HoldingProducers() =>
        _committed?.Values.SelectMany(ledger => ledger.Holds.Keys) ?? [];

    public void StepDown()
    {
        SharePartition[] led;
        lock (_gate)
            (led, _led, _term, _gaps) = (Led(), null, null, null);
        foreach (SharePartition each in led)
            each.Close();
        CountGroups();
    }

    /// <summary>The replica has stopped.</summary>
    public void Close()
    {
        lock (_gate)
            _isClosed = true;
        StepDown();
        Budget.Close();
    }

    void IReplicaStateMachine.Restore(ReadOnlySpan<byte> checkpoint)
    {
        if (checkpoint is [CheckpointVersion, .. var rest])
        {
            checkpoint = CoordinatorCheckpoint.Read(
                ref rest, (_, ledger) => Apply(ledger));
        }

        Inner.Restore(checkpoint);
    }

    void IReplicaStateMachine.Appended(in LogEntry entry, bool recovering)
    {
        Inner.Appended(entry, recovering);
        if (entry.Kind == EntryKind.ShareState)
        {
            (_uncommitted ??= new()).Appended(entry.Index, [new Change(entry.Payload.ToArray(), default)]);
        }
        else if (MarkerIn(entry) is { } marker)
        {
            lock (_gate)
            {
                _markersEnd = Math.Max(_markersEnd, marker.Offset.Value + 1);
                _gaps?.AddMarker(marker.Offset.Value);
            }

            if (_uncommitted is not null || _committed is not null)
                (_uncommitted ??= new()).Appended(entry.Index, [new Change(null, marker)]);
            foreach (SharePartition share in Led())
                share.EndTransaction(marker.Producer, marker.IsCommit);
        }
    }

    void IReplicaStateMachine.Truncated(LogIndex from, Offset nextOffset)
    {
        Inner.Truncated(from, nextOffset);
        _uncommitted?.Truncated(from);
    }

    void IReplicaStateMachine.Committed(LogIndex commit, Offset highWatermark)
    {
        while (_uncommitted is not null && _uncommitted.TryTake(commit, out IReadOnlyList<Change> changes))
        {
            if (changes[0].Encoded is { } encoded)
                Apply(encoded);
            else
                Apply(changes[0].Marker);
        }

        if (_committed is not null || Terms.Kind.OwnsTopic)
        {
            QueueProgress progress = _committed?.GetValueOrDefault(topic) is { } own
                ? new QueueProgress(new(own.Start), new(own.FinishedEnd), own.Finished)
                : QueueProgress.None;
            partition.Progress = progress.With(OffsetGaps, highWatermark);
        }

        Inner.Committed(commit, highWatermark);
        if (highWatermark.Value != CommittedEnd && (_led is not null || Terms.Kind.OwnsTopic))
            Array.ForEach(Led(), static share => share.Indexer.Schedule());
        CommittedEnd = highWatermark.Value;
    }

    IEnumerable<Proposal> IReplicaStateMachine.PrepareTransfer() =>
        Led().Select(share => share.PrepareTransfer()).OfType<Proposal>();

    void IReplicaStateMachine.StatusChanged(ReplicaStatus status)
    {
        Inner.StatusChanged(status);
        if (!status.IsLeader || status.Term != _term)
            StepDown();
    }

    void IReplicaStateMachine.LeaderReady(Term term)
    {
        if (term != _term && !partition.IsRestoring)
        {
            // This replica has not seen the markers that precede its checkpoint.
            _markersEnd = Math.Max(_markersEnd, CommittedEnd);
            StepDown();
            Dictionary<string, SharePartition>? led = _committed?.ToDictionary(
                each => each.Key, each => Lead(each.Key, term, WorkingCopy(each.Value)));
            lock (_gate)
                (_led, _term) = (led, term);
            Owner?.Review(Id);
            Refresh();
        }

        Inner.LeaderReady(term);
    }

    void IReplicaStateMachine.LogStartMoved(Offset logStart)
    {
        Inner.LogStartMoved(logStart);
        _gaps?.Forget(logStart.Value);
        Refresh();
    }

    void IReplicaStateMachine.WriteCheckpoint(IBufferWriter<byte> into)
    {
        if (_committed is not { Count: > 0 })
        {
            Inner.WriteCheckpoint(into);
            return;
        }

        var inner = new ArrayBufferWriter<byte>();
        Inner.WriteCheckpoint(inner);
        List<(byte[], byte[]?)> ledgers = [];
        foreach ((string group, ShareLedger ledger) in _committed)
            ledgers.Add(([], LedgerCodec.Replace(group, ledger)));
        CoordinatorCheckpoint.Write(into, CheckpointVersion, inner.WrittenSpan, ledgers);
    }

    /// <summary>Includes what the leader needs, so a follower that takes over needs no more.</summary>
    private static long SizeOf(string group) => 4096 + (2 * StateBudget.SizeOf(group));

    private static Marker? MarkerIn(in LogEntry entry) =>
        entry.Kind == EntryKind.Data
        && RecordBatchHeader.Read(entry.Payload.Span) is { IsIdempotent: true, Attributes.IsControl: true } header
        && TransactionMarker.Read(entry.Payload) is { } marker
            ? new Marker(header.ProducerId, marker.IsCommit, entry.Offset)
            : null;

    private SharePartition Lead(string group, Term term, ShareLedger? ledger) =>
        new(this, group, term, ledger, resources.Traffic.Of(group, topic), resources, CommittedEnd);

    private string? Admit(string group)
    {
        string owner = FairShare.OwnerOf(group);
        return _led is { Count: >= MaxGroups } led && !FairShare.Allows(
            MaxGroups, led.Count, led.Keys.Count(each => FairShare.OwnerOf(each) == owner), 1, isExisting: false)
            ? $"The partition already has {led.Count} share groups. Delete unused ones."
            : resources.Budgets.SharePartitions.Admit(owner, SizeOf(group), isExisting: false);
    }

    /// <summary>A new leader can append markers before it is ready, but no other changes.</summary>
    private ShareLedger WorkingCopy(ShareLedger committed)
    {
        ShareLedger copy = committed.Clone();
        foreach (Change change in _uncommitted?.All ?? [])
        {
            if (change.Encoded is null)
                copy.EndTransaction(change.Marker.Producer, change.Marker.IsCommit);
        }

        return copy;
    }

    private void Apply(Marker marker)
    {
        foreach (ShareLedger ledger in Ledgers.Values)
        {
            int before = ledger.Entries;
            ledger.EndTransaction(marker.Producer, marker.IsCommit);
            Budget.Add(ledger.Entries - before);
        }

        foreach (SharePartition share in Led())
            share.SkipMarker(marker.Offset.Value);
    }

    private void Apply(byte[] change)
    {
        Budget.Add(LedgerCodec.Apply(change, Ledgers));
        if (Ledgers.Count == _stored.Length)
            return;
        _stored = [.. Ledgers.Keys];
        CountGroups();
    }

    private void CountGroups()
    {
        lock (_gate)
        {
            string[] groups = _isClosed ? [] : _led is null ? _stored : [.. _stored.Union(_led.Keys)];
            if (groups.Length + _counted.Length == 0)
                return;
            foreach (string added in groups.Except(_counted))
                Count(added, 1);
            foreach (string removed in _counted.Except(groups))
                Count(removed, -1);
            _counted = groups;
        }

        void Count(string group, int change)
        {
            resources.Budgets.SharePartitions.Add(FairShare.OwnerOf(group), change * SizeOf(group));
            resources.Traffic.CountReplica(group, topic, change);
        }
    }

    private void Refresh()
    {
        foreach (SharePartition each in Led())
        {
            each.RefreshSoon();
            each.Indexer.Schedule();
        }
    }

    private readonly record struct Marker(ProducerId Producer, bool IsCommit, Offset Offset);

    /// <param name="Encoded">A change to one ledger, or null for a marker.</param>
    private readonly record struct Change(byte[]? Encoded, Marker Marker);
}
