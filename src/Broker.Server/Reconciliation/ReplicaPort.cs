using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Storage;

namespace Broker.Server.Reconciliation;

/// <summary>
/// A running replica as its partition sees it, with the offsets and epochs of both tiers. Sizes and counts leave out
/// the offset gaps, so that no limit sees them.
/// </summary>
internal sealed class ReplicaPort(Replica replica, Partition partition) : IPartitionReplica
{
    // Only whole segments are evicted, so those of a tiered topic must be small next to its local retention.
    private const long MinTieredSegmentBytes = 16 << 20;
    private const long MaxTieredSegmentBytes = 128 << 20;
    private const long MinTieredSegmentMs = 60_000;

    private Term _requiredEpoch;

    public ReplicaStatus Status => replica.Status;

    public Offset LogStart
    {
        get
        {
            Offset local = LocalStart;
            bool isTiered = partition.Settings.IsTiered;
            return isTiered || partition.Remote.Manifest is not null
                ? partition.Remote.VisibleStart(replica.Log.DeletedBelow, local, isTiered)
                : local;
        }
    }

    public Offset LocalStart => Offset.Max(replica.Log.LogStartOffset, partition.Remote.EvictedBelow);

    public Offset CompactedBelow => replica.Log.CompactedBelow;

    public Offset NextOffset => replica.Log.NextOffset;

    public long SizeInBytes => replica.Log.SizeInBytes;

    public void RequestCheckpoint() => replica.RequestCheckpoint();

    public void Fail(Exception failure) => replica.Fail(failure);

    public bool TryQuarantine(Exception failure)
    {
        if (!replica.CanIsolate(failure))
            return false;

        replica.Fail(failure);
        return true;
    }

    public long BytesFrom(Offset offset)
    {
        long bytes = replica.Log.BytesFrom(offset);
        foreach ((long first, long end) in partition.Gaps.All)
        {
            if (offset.Value < end)
                bytes -= replica.Log.BytesFrom(Offset.Max(offset, new(first))) - replica.Log.BytesFrom(new(end));
        }

        return bytes + (partition.Remote.Manifest?.BytesBetween(offset, replica.Log.FirstOffset) ?? 0);
    }

    public long KnownBytesFrom(Offset offset) => replica.Log.KnownBytesFrom(offset)
        + (partition.Remote.Manifest?.BytesBetween(offset, replica.Log.FirstOffset) ?? 0);

    public void RequireEpoch(Term epoch)
    {
        if (epoch > _requiredEpoch)
            replica.RequireTerm(_requiredEpoch = epoch);
    }

    public bool TryPropose(Proposal proposal) => replica.TryPropose(proposal);

    public async Task<DeletionAnswer> DeleteRecordsAsync(Offset? before)
    {
        DeletionAnswer done = await replica.DeleteRecordsAsync(before);
        long start = done.LogStart.Value;
        return done with { Deleted = partition.Gaps.Distance(start - done.Deleted, start) };
    }

    public void Configure(TopicSettings settings) => replica.Log.Configure(OptionsOf(settings));

    public Task<bool> ReadBarrierAsync(CancellationToken cancellation) => replica.ReadIndexAsync(cancellation);

    public Task<GroupView?> ViewAsync(CancellationToken cancellation) => replica.ViewAsync(cancellation);

    public Offset? OffsetOf(LogIndex index)
    {
        using var slices = new LogSlices();
        ReadOutcome outcome =
            replica.Log.ReadFrames(index, index, int.MaxValue, replica.Log.Truncations, slices);
        return outcome == ReadOutcome.Ok && slices.Entries > 0 ? slices.FirstOffset : null;
    }

    public ReadOutcome ReadBatches(
        Offset from, Offset limit, int maxBytes, bool atLeastOne, bool memoryOnly, LogSlices into) => memoryOnly
            ? replica.Log.TryReadBatchesFromMemory(from, limit, maxBytes, atLeastOne, into)
            : replica.Log.ReadBatches(from, limit, maxBytes, atLeastOne, into);

    public BatchTime? FindByTimestamp(long timestamp, Offset from, Offset limit) =>
        TimeOf(replica.Log.FindByTimestamp(timestamp, from, limit));

    public BatchTime? FindMaxTimestamp(Offset limit) => TimeOf(replica.Log.FindMaxTimestamp(limit));

    public EpochEnd? EndOfEpoch(Term epoch) =>
        (partition.HasEvicted ? partition.Remote.Manifest?.EndOfEpoch(epoch) : null)
        ?? (replica.Log.EndOffsetForTerm(epoch) is { } end ? new EpochEnd(end.Term, end.End) : null);

    public Term EpochOf(Offset offset)
    {
        // The log first: an eviction in between would otherwise take the epoch away.
        Term local = replica.Log.TermOf(offset);
        return offset < LocalStart && partition.Remote.Manifest is { } manifest ? manifest.EpochOf(offset) : local;
    }

    internal static LogOptions OptionsOf(TopicSettings settings) => LogOptions.Default with
    {
        SegmentBytes = Math.Min(settings.SegmentBytes, MaxSegmentBytes(settings)),
        SegmentAge = Duration(Math.Min(settings.SegmentMs, MaxSegmentMs(settings))),
        SegmentJitter = Duration(settings.SegmentJitterMs),
        FlushRecords = settings.FlushMessages,
        FlushInterval = Duration(settings.FlushMs),
        KeepsIndexes = settings.MaxBacklogBytes >= 0,
    };

    private static long MaxSegmentBytes(TopicSettings settings) => settings switch
    {
        { IsTiered: false } => long.MaxValue,
        { LocalRetentionBytes: < 0 } => MaxTieredSegmentBytes,
        _ => Math.Clamp(settings.LocalRetentionBytes / 4, MinTieredSegmentBytes, MaxTieredSegmentBytes),
    };

    private static long MaxSegmentMs(TopicSettings settings) => settings switch
    {
        { Compacts: true } => settings.MaxCompactionLagMs,
        { IsTiered: true, LocalRetentionMs: >= 0 } => Math.Max(settings.LocalRetentionMs, MinTieredSegmentMs),
        _ => long.MaxValue,
    };

    private static TimeSpan Duration(long ms) =>
        ms >= TimeSpan.MaxValue.TotalMilliseconds ? TimeSpan.MaxValue : TimeSpan.FromMilliseconds(ms);

    private static BatchTime? TimeOf(TimestampHit? hit) =>
        hit is { } batch ? new BatchTime(batch.Offset, batch.MaxTimestamp) : null;
}
