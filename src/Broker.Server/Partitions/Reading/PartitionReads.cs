using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Partitions.Remote;
using Broker.Server.Partitions.Transactions;
using Broker.Storage;

namespace Broker.Server.Partitions.Reading;

// Which replica serves which reads:
// - A leader that has committed an entry of its term serves everything. Before that, its high watermark may be stale.
// - A replica that knows of no leader serves only facts that are committed and so final: records below its high
//   watermark, the log start, and a timestamp lookup that finds such a record. It never reports the log end, because
//   other replicas may have committed more. This applies only if it was the last leader or none can be elected
//   (docs/design/client-failover.md), and if its term matches the client's epoch. Only the last survivor's fetches show
//   an end.
// - A follower serves consumers in its rack (KIP-392, docs/design/storage.md) the records below its high watermark.
//   Beyond that, the consumer waits or gets OffsetNotAvailable, never OffsetOutOfRange.
// - A recent leader serves consumers without leader hints (KIP-951) as such a follower would, whatever epoch they know
//   (docs/design/client-failover.md).
// - Any other replica returns NotLeader.

/// <summary>The read side of a partition: epoch fencing, fetches and offset lookups. Any thread.</summary>
internal sealed class PartitionReads(Partition partition, PartitionResources resources) : IRemoteLog
{
    public static readonly EpochEnd NoEpochEnd = new(new Term(-1), new Offset(-1));

    private const long Latest = -1;
    private const long Earliest = -2;
    private const long MaxTimestamp = -3;
    private const long EarliestLocal = -4;
    private const long LatestTiered = -5;
    private const long EarliestPendingUpload = -6;

    /// <summary>Consumers without a fetch session repeat the read at a quiet partition's end in every fetch.</summary>
    private volatile ReadAtEnd? _atEnd;

    PartitionId IRemoteLog.Id => partition.Id;

    RemoteManifest? IRemoteLog.Manifest => partition.Remote.Manifest;

    Offset IRemoteLog.LogStart => partition.Replica.LogStart;

    Offset IRemoteLog.LocalStart => partition.Replica.LocalStart;

    private PartitionFault HungDiskFault =>
        partition.Status is { IsLeader: true } ? PartitionFault.Storage : PartitionFault.NotLeader;

    public static FetchOutcome Refuse(PartitionFault fault) =>
        new(fault, new Offset(-1), new Offset(-1), new Offset(-1), null);

    public static OffsetOutcome RefuseLookUp(PartitionFault fault) =>
        new(fault, -1, new Offset(-1), new Term(-1));

    public ValueTask<FetchOutcome> ReadAsync(
        IPartitionReplica replica, in FetchPosition position, int maxBytes, bool atLeastOne, LogSlices into)
    {
        // Read once: after an election during this call, a follower's offsets must not count as the leader's.
        long changes = partition.Changes;
        ReplicaStatus? status = partition.Status;
        bool leads = status is { IsLeader: true };
        bool isKept = !leads && position.Stays && partition.KeepsReaders;
        bool isNear = isKept || (!leads && position.IsNear && partition.ServesNearReaders);
        PartitionFault fault = isKept ? PartitionFault.None
            : isNear ? FenceNear(position.CurrentEpoch)
            : Fence(status, position.CurrentEpoch, leaderOnly: false);
        if (fault != PartitionFault.None)
            return ValueTask.FromResult(Refuse(fault));

        // The offsets are compared too, because a commit publishes them before it counts as a change.
        if (leads && _atEnd is { } known && known.Changes == changes && known.Position == position
            && known.Outcome.HighWatermark == partition.HighWatermark
            && known.Outcome.LastStable == partition.LastStable)
        {
            return ValueTask.FromResult(known.Outcome);
        }

        // Read in this order: the offsets only increase, so the log start is never reported above the high watermark.
        Offset logStart = replica.LogStart;
        Offset lastStable = Offset.Max(partition.LastStable, logStart);
        Offset highWatermark = Offset.Max(partition.HighWatermark, logStart);
        var found = new FetchOutcome(PartitionFault.None, highWatermark, lastStable, logStart, null);
        PartitionFault late = isNear ? PartitionFault.OffsetNotAvailable : PartitionFault.LeaderNotReady;
        Offset limit = position.ReadCommitted ? lastStable : highWatermark;
        if (!leads && !isNear && !HasFinalEnd(replica, highWatermark))
        {
            // Clients take the high watermark for the end: librdkafka even beside an error, and others as soon as
            // they have the record before it. So it is unknown, or one beyond the records that this replica serves.
            if (position.Offset >= limit)
                return ValueTask.FromResult(Refuse(late));
            found = found with { HighWatermark = highWatermark + 1, LastStable = lastStable + 1 };
        }

        if (position.LastFetchedEpoch.Value >= 0 && Diverges(replica, position) is { } parting)
        {
            return ValueTask.FromResult(leads
                ? found with { Diverging = parting }
                : found with { Fault = late });
        }

        // A non-leader may just be lagging. Its high watermark is not the log end, and a consumer must not see that
        // move backwards. The log start is committed, so it holds on every replica.
        Offset end = leads ? replica.NextOffset : highWatermark;
        Offset from = SkipGap(position.Offset, limit);
        if (from < logStart || from > end)
        {
            bool isGone = leads || (isNear && from < logStart);
            return ValueTask.FromResult(found with { Fault = isGone ? PartitionFault.OffsetOutOfRange : late });
        }

        if (leads && position.Offset == limit && _atEnd?.Changes != changes)
            _atEnd = new ReadAtEnd(changes, position, found);
        if (position.Offset >= limit || maxBytes <= 0)
            return ValueTask.FromResult(found);

        var range = new ReadRange(from, limit, maxBytes)
        {
            AtLeastOne = atLeastOne,
            ReadCommitted = position.ReadCommitted,
            IsSequential = maxBytes > 1,
            CompactedBelow = position.ReadCommitted && from < partition.Transactions.OmittedBelow
                ? replica.CompactedBelow
                : Offset.Zero,
        };
        if (from == limit)
        {
            CloseTrailingGap(replica, range with { From = position.Offset }, limit, into);
            return ValueTask.FromResult(found);
        }

        return range.From < replica.LocalStart
            ? ReadRemoteAsync(replica, range, found, into)
            : ReadLocalAsync(replica, range, found, into);
    }

    public ValueTask<OffsetOutcome> LookUpAsync(
        IPartitionReplica replica, long timestamp, Term expectedEpoch, bool readCommitted)
    {
        ReplicaStatus? status = partition.Status;
        PartitionFault fault = Fence(status, expectedEpoch, leaderOnly: false);
        if (fault != PartitionFault.None)
            return ValueTask.FromResult(RefuseLookUp(fault));
        if (status is not { IsLeader: true })
            return UnlessHungAsync(LookUpWithoutLeaderAsync(replica, timestamp, readCommitted));

        // A request with a leader epoch was fenced above, and is served from local state. One without needs a read
        // barrier, so that a deposed leader cannot serve it.
        return expectedEpoch.Value >= 0 && timestamp is Latest or Earliest or EarliestLocal
            ? ValueTask.FromResult(AnswerPlace(replica, timestamp, readCommitted))
            : UnlessHungAsync(
                LookUpSlowlyAsync(replica, timestamp, barrier: expectedEpoch.Value < 0, readCommitted));
    }

    public EpochEndOutcome EndOfEpoch(IPartitionReplica replica, Term epoch, Term currentEpoch)
    {
        PartitionFault fault = Fence(partition.Status, currentEpoch, leaderOnly: true);
        return fault == PartitionFault.None
            ? new EpochEndOutcome(fault, FindEpochEnd(replica, epoch) ?? NoEpochEnd)
            : new EpochEndOutcome(fault, NoEpochEnd);
    }

    void IRemoteLog.WakeReaders() => partition.WakeReaders();

    Task<bool> IRemoteLog.ConfirmManifestAsync(CancellationToken cancellation) =>
        partition.Replica.ReadBarrierAsync(cancellation);

    /// <summary>
    /// A position among the offsets of lost records continues with the first new one, even if retention has deleted
    /// the gap. A consumer that was told to reset could skip new records.
    /// </summary>
    private Offset SkipGap(Offset position, Offset limit) =>
        new Offset(resources.Image().GapsOf(partition.Id).Skip(position.Value)) is var next && next <= limit
            ? next
            : position;

    private EpochEnd? FindEpochEnd(IPartitionReplica replica, Term epoch)
    {
        // A copied record has another epoch in the source, so any of the source's may belong to any copied offset.
        TopicOrigin? origin = resources.Image().TopicOrigins.GetValueOrDefault(partition.Id.Topic);
        EpochEnd? end = origin is not null && epoch.Value < origin.FirstEpoch
            ? new(epoch, CopiedRecords.EndIn(replica, origin))
            : replica.EndOfEpoch(epoch);

        // The lost cluster went on within the gap, so an epoch before it ends after it, and no position is truncated.
        return end is { } found ? found with { End = SkipGap(found.End, replica.NextOffset) } : null;
    }

    private EpochEnd? Diverges(IPartitionReplica replica, in FetchPosition position)
    {
        EpochEnd? end = FindEpochEnd(replica, position.LastFetchedEpoch);
        return end is { } known && (known.Epoch < position.LastFetchedEpoch || known.End < position.Offset)
            ? known
            : null;
    }

    /// <summary>
    /// A consumer advances only by the batches that it gets. If compaction left none at the limit, this adds an empty
    /// one, where possible with the last records: kafka-python 2.0.2 fails on a response with only an empty batch.
    /// </summary>
    /// <param name="reached">The read has returned all batches below this offset.</param>
    private static void CloseTrailingGap(IPartitionReplica replica, in ReadRange range, Offset reached, LogSlices read)
    {
        if (reached < range.Limit || Offset.Max(range.From, read.BatchesEnd) >= range.Limit)
            return;
        if (read.Bytes + RecordBatchLayout.HeaderSize > range.MaxBytes && (read.Bytes > 0 || !range.AtLeastOne))
            return;

        Offset last = range.Limit - 1;
        byte[] batch = EmptyBatch.Create(offsets: 1, timestamp: -1);
        RecordBatchStamp.Stamp(batch, last, replica.EpochOf(last));
        read.AddBatches(batch, owner: null, last, range.Limit);
    }

    // A follower's records beyond its high watermark may have been acknowledged.
    private bool HasFinalEnd(IPartitionReplica replica, Offset highWatermark) =>
        resources.IsLastSurvivor(partition.Id) && (partition.HasSteppedDown || replica.NextOffset == highWatermark);

    private ValueTask<FetchOutcome> ReadLocalAsync(
        IPartitionReplica replica, in ReadRange range, in FetchOutcome found, LogSlices into)
    {
        ReadOutcome read = replica.ReadBatches(
            range.From, range.Limit, range.MaxBytes, range.AtLeastOne, memoryOnly: true, into);
        StartReadAhead(into);
        return read == ReadOutcome.NotInMemory
            ? new ValueTask<FetchOutcome>(ReadFromDiskAsync(replica, range, found, into))
            : ConcludeAsync(replica, range, found, read, into);
    }

    private ValueTask<FetchOutcome> ReadRemoteAsync(
        IPartitionReplica replica, in ReadRange range, in FetchOutcome found, LogSlices into)
    {
        RemoteOutcome read = resources.RemoteReads?.Read(this, range, into) ?? RemoteOutcome.NotConfigured;

        // Only a deletion makes an offset out of range: a consumer skips records on that error.
        if (range.From < replica.LogStart)
        {
            into.Clear();
            return ValueTask.FromResult(found with { Fault = PartitionFault.OffsetOutOfRange });
        }

        if (read.IsDone)
            CloseTrailingGap(replica, range, read.Next, into);

        // Compaction left nothing between the offset and the local part.
        if (read.IsDone && into.Bytes == 0 && read.Next >= replica.LocalStart)
            return ReadLocalAsync(replica, range with { From = read.Next }, found, into);
        return ValueTask.FromResult(found with
        {
            IsRemote = true,
            Fault = read.Fault,
            Message = read.Message,
            Download = read.Download,
            UnreadableEnd = Offset.Max(
                range.From + 1, read.Fault == PartitionFault.RemoteCorrupt ? read.Next : replica.LocalStart),
            Aborted = read.Aborted ?? [],
        });
    }

    private async Task<FetchOutcome> ReadFromDiskAsync(
        IPartitionReplica replica, ReadRange range, FetchOutcome found, LogSlices into)
    {
        var slices = new LogSlices { Budget = into.Budget, Connection = into.Connection };
        ReadOutcome read;
        try
        {
            read = await resources.DiskReads.RunForClientAsync(
                () => replica.ReadBatches(
                    range.From, range.Limit, range.MaxBytes, range.AtLeastOne, memoryOnly: false, slices),
                slices.Clear);
        }
        catch (TimeoutException)
        {
            return Refuse(HungDiskFault);
        }

        slices.MoveTo(into);
        StartReadAhead(into);
        return await ConcludeAsync(replica, range, found, read, into);
    }

    private void StartReadAhead(LogSlices read)
    {
        if (read.ReadAhead is { } next)
            _ = resources.DiskReads.RunAsync(next.Run);
    }

    private ValueTask<FetchOutcome> ConcludeAsync(
        IPartitionReplica replica, in ReadRange range, in FetchOutcome found, ReadOutcome read, LogSlices into)
    {
        if (read == ReadOutcome.Ok)
            CloseTrailingGap(replica, range, into.NextOffset, into);
        FetchOutcome outcome = Conclude(found, read, range, into);
        if (outcome.Fault == PartitionFault.None && MayOmitAborted(range, into))
            return new ValueTask<FetchOutcome>(ScanForAbortedAsync(found, into));
        if (outcome.Fault != PartitionFault.OffsetOutOfRange)
            return ValueTask.FromResult(outcome);

        // The records were evicted or deleted during the read.
        into.Clear();
        return range.From < replica.LocalStart ? ReadRemoteAsync(replica, range, found, into)
            : partition.Remote.Manifest is null ? ValueTask.FromResult(outcome)
            : ValueTask.FromResult(found with { Fault = PartitionFault.OffsetNotAvailable });
    }

    private FetchOutcome Conclude(
        in FetchOutcome found, ReadOutcome read, in ReadRange range, LogSlices into) => read switch
        {
            ReadOutcome.Ok when range.ReadCommitted && into.Bytes > 0 =>
                WithAborted(found, range.From, into.NextOffset),
            ReadOutcome.Ok => found,
            ReadOutcome.BelowStart => found with { Fault = PartitionFault.OffsetOutOfRange },
            ReadOutcome.Damaged => found with { Fault = PartitionFault.Quarantined },
            ReadOutcome.Closed => found with { Fault = PartitionFault.Stopping },

            // Committed entries are never truncated. If the read raced with a truncation of later ones, the client
            // retries.
            _ => found,
        };

    // If the records were deleted during the read, the index no longer knows which of them were aborted.
    private FetchOutcome WithAborted(in FetchOutcome found, Offset from, Offset below) =>
        partition.Transactions.Aborted(from, below) is { } aborted
            ? found with { Aborted = aborted }
            : found with { Fault = PartitionFault.OffsetOutOfRange };

    private bool MayOmitAborted(in ReadRange range, LogSlices read) => range.ReadCommitted && read.Bytes > 0
        && Offset.Max(range.From, range.CompactedBelow)
            < Offset.Min(partition.Transactions.OmittedBelow, read.NextOffset);

    private async Task<FetchOutcome> ScanForAbortedAsync(FetchOutcome found, LogSlices read)
    {
        (var scan, Offset next) = (new AbortScan(), read.NextOffset);
        foreach (ReadOnlyMemory<byte> batch in read.Pieces.SelectMany(AbortScan.BatchesIn))
            scan.Add(batch);

        PartitionFault fault = PartitionFault.LeaderNotReady;
        bool isPaused = false;
        try
        {
            IReadOnlyList<AbortedTransaction>? aborted = await resources.DiskReads.RunForClientAsync(
                () => scan.Finish(partition.TransactionEnds, next, TransactionEnds.FetchStepBytes, out isPaused));
            if (aborted is not null)
                return found with { Aborted = aborted };

            // A waiting fetch resumes the search at once, after the other queued reads.
            if (isPaused)
                partition.WakeReaders();
        }
        catch (TimeoutException)
        {
            fault = HungDiskFault;
        }

        // The retry resumes the search, or learns whether the records were deleted or are corrupt.
        read.Clear();
        return found with { Fault = fault };
    }

    private async ValueTask<OffsetOutcome> UnlessHungAsync(Task<OffsetOutcome> lookUp)
    {
        try
        {
            return await lookUp;
        }
        catch (TimeoutException)
        {
            return RefuseLookUp(HungDiskFault);
        }
        catch (RemoteReadException failure)
        {
            return RefuseLookUp(failure.Fault) with { Message = failure.Message };
        }
    }

    private async Task<OffsetOutcome> LookUpSlowlyAsync(
        IPartitionReplica replica, long timestamp, bool barrier, bool readCommitted)
    {
        if (barrier && !await replica.ReadBarrierAsync(CancellationToken.None))
            return RefuseLookUp(PartitionFault.NotLeader);

        Offset limit = EndOf(readCommitted);
        switch (timestamp)
        {
            case Latest or Earliest or EarliestLocal or LatestTiered or EarliestPendingUpload:
                return AnswerPlace(replica, timestamp, readCommitted);
            case MaxTimestamp:
                return Answer(replica, await Records(replica).FindMaxAsync(limit));
            case >= 0:
                return Answer(replica, await Records(replica).FindAsync(timestamp, limit));
            default:
                return RefuseLookUp(PartitionFault.Unsupported);
        }
    }

    private async Task<OffsetOutcome> LookUpWithoutLeaderAsync(
        IPartitionReplica replica, long timestamp, bool readCommitted)
    {
        if (timestamp is Earliest or EarliestLocal)
            return AnswerPlace(replica, timestamp, readCommitted);
        if (timestamp >= 0
            && await Records(replica).FindAsync(timestamp, EndOf(readCommitted)) is { } found)
        {
            return At(replica, found.Offset, found.Timestamp);
        }

        return RefuseLookUp(PartitionFault.NotLeader);
    }

    private TieredLookUp Records(IPartitionReplica replica) => new(this, replica, resources);

    private Offset EndOf(bool readCommitted) => readCommitted ? partition.LastStable : partition.HighWatermark;

    private OffsetOutcome AnswerPlace(
        IPartitionReplica replica, long timestamp, bool readCommitted) => timestamp switch
        {
            Latest => new OffsetOutcome(
                PartitionFault.None,
                -1,
                Offset.Max(EndOf(readCommitted), replica.LogStart),
                partition.Leader.Epoch),
            Earliest => At(replica, replica.LogStart, -1),
            EarliestLocal => At(replica, replica.LocalStart, -1),
            LatestTiered when TieredEnd(replica) is { } end => At(replica, end - 1, -1),
            EarliestPendingUpload when partition.Settings.IsTiered =>
                At(replica, TieredEnd(replica) ?? replica.LocalStart, -1),
            _ => RefuseLookUp(PartitionFault.None),
        };

    private Offset? TieredEnd(IPartitionReplica replica) =>
        partition.Remote.Manifest is { Entries.Length: > 0, End: var end } && end > replica.LogStart ? end : null;

    private static OffsetOutcome Answer(IPartitionReplica replica, RecordLookUp.Found? found) => found is { } record
        ? At(replica, record.Offset, record.Timestamp)
        : RefuseLookUp(PartitionFault.None);

    private static OffsetOutcome At(IPartitionReplica replica, Offset offset, long timestamp) =>
        new(PartitionFault.None, timestamp, offset, replica.EpochOf(offset));

    private PartitionFault FenceNear(Term known)
    {
        Term term = partition.Leader.Epoch;
        if (known.Value < 0 || known == term)
            return PartitionFault.None;
        return known < term ? PartitionFault.FencedEpoch : PartitionFault.UnknownEpoch;
    }

    private PartitionFault Fence(ReplicaStatus? status, Term known, bool leaderOnly)
    {
        if (status is null)
            return PartitionFault.NotLeader;
        if (!status.IsLeader && (leaderOnly || !partition.ServesWithoutLeader))
            return PartitionFault.NotLeader;
        if (known.Value >= 0 && known < status.Term)
            return status.IsLeader ? PartitionFault.FencedEpoch : PartitionFault.NotLeader;
        if (known.Value >= 0 && known > status.Term)
            return PartitionFault.UnknownEpoch;
        return status is { IsLeader: true, IsLeaderReady: false } ? PartitionFault.LeaderNotReady : PartitionFault.None;
    }

    /// <summary>A leader's first read that found no records since the partition changed.</summary>
    private sealed record ReadAtEnd(long Changes, FetchPosition Position, FetchOutcome Outcome);
}
