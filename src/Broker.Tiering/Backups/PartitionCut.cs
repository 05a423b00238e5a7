using System.Collections.Immutable;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Remote;
using Broker.Server.Queues;
using Broker.Storage;

namespace Broker.Tiering.Backups;

/// <summary>A leader's applied state at one moment. It pins the entries to upload until it is disposed.</summary>
internal sealed class PartitionCut : IDisposable
{
    private readonly Partition _partition;
    private readonly ShareReplica? _share;

    private PartitionCut(Replica replica, Partition partition, ShareReplica? share, TimeProvider time) =>
        (Replica, _partition, _share, Pin) = (replica, partition, share, new LogPin(replica, time));

    public Replica Replica { get; }

    public LogPin Pin { get; }

    /// <summary>The leader's status at the cut.</summary>
    public ReplicaStatus Status { get; private set; } = null!;

    /// <summary>Null if nothing has changed since the previous point.</summary>
    public LogBase? Snapshot { get; private set; }

    /// <summary>What is tiered, and therefore not uploaded again.</summary>
    public RemoteManifest? Manifest { get; private set; }

    /// <summary>The backup without its objects; only with a <see cref="Snapshot"/>.</summary>
    public PartitionBackup Outline { get; private set; } = null!;

    /// <summary>Null unless entries that are evicted after the cut can be read from remote storage.</summary>
    public EvictableRange? Evictable { get; private set; }

    /// <summary><see cref="PartitionLog.Truncations"/> at the cut.</summary>
    public int Truncations { get; private set; }

    /// <summary>Returns null unless the replica is a ready leader. Does not wake a hibernating group.</summary>
    public static async Task<PartitionCut?> TakeAsync(
        Replica replica,
        Partition partition,
        ShareReplica? share,
        PartitionBackup? previous,
        TimeProvider time,
        CancellationToken cancellation)
    {
        var cut = new PartitionCut(replica, partition, share, time);
        bool isUnchanged = false;
        try
        {
            cut.Snapshot = await replica.SnapshotAsync(IsNeeded, cut.Describe, cancellation);
        }
        finally
        {
            if (cut.Snapshot is { } snapshot)
                cut.Pin.KeepFrom(snapshot.Segments.IsEmpty ? cut.Outline.First : LogIndex.Zero);
            else
                cut.Dispose();
        }

        return cut.Snapshot is not null || isUnchanged ? cut : null;

        bool IsNeeded(LogIndex applied)
        {
            cut.Status = replica.Status;
            isUnchanged = cut.IsAsIn(previous, applied);
            return !isUnchanged;
        }
    }

    /// <summary>
    /// Adds the records that were applied since the cut, and keeps its state. So a job that is finished in any queue's
    /// cut has its results in all others. Returns false if the replica has lost the leadership.
    /// </summary>
    public async Task<bool> ExtendAsync(PartitionBackup? previous, CancellationToken cancellation)
    {
        (bool isIdle, bool isUnchanged) = (false, false);
        LogBase? later = await Replica.SnapshotAsync(HasGrown, Extend, cancellation);
        if (isUnchanged)
        {
            Snapshot = null;
            Dispose();
        }

        return isIdle || later is not null;

        bool HasGrown(LogIndex applied)
        {
            isIdle = applied == Outline.Last;
            isUnchanged = isIdle && IsAsIn(previous, applied);
            return !isIdle && Replica.Status.Term == Status.Term;
        }

        LogBase Extend(LogBase whole)
        {
            if (Evictable is { } range)
                Evictable = range with { Terms = range.Terms.Insert(0, (Outline.Last + 1, Status.Term)) };
            Outline = Outline with
            {
                Last = whole.Checkpoint.Index,
                LastTerm = whole.Checkpoint.Term,
                EndOffset = Replica.HighWatermark,
                OpenProducers = [.. Outline.OpenProducers.Union(OpenProducers())],
            };
            return whole;
        }
    }

    /// <summary>Whether the local log has the chunk's bytes, by their checksum. Blocks on the disk.</summary>
    public bool Matches(LogChunk chunk)
    {
        (uint checksum, long length) = (0, 0);
        for (LogIndex next = chunk.First; next <= chunk.Last;)
        {
            using var slices = new LogSlices();
            ReadOutcome outcome = Replica.Log.ReadFrames(next, chunk.Last, ChunkPlan.ChunkBytes, Truncations, slices);
            if (outcome != ReadOutcome.Ok || slices.Entries == 0)
                return false;
            foreach (ReadOnlyMemory<byte> piece in slices.Pieces)
                checksum = Crc32C.Append(checksum, piece.Span);
            (next, length) = (next + slices.Entries, length + slices.Bytes);
        }

        return checksum == chunk.Object.Checksum && length == chunk.Object.Length;
    }

    public void Dispose() => Pin.Dispose();

    private bool IsAsIn(PartitionBackup? previous, LogIndex applied) =>
        previous is not null && previous.Last == applied && previous.LastTerm == Replica.Log.TermOf(applied)
        && previous.First >= Replica.Log.SendableIndex && (!previous.OmitsTiered || _partition.Settings.IsTiered);

    private IEnumerable<ProducerId> OpenProducers() => _partition.Producers.CommittedState()
        .Where(each => each.Value.IsOpen).Select(each => each.Key).Union(_share?.HoldingProducers() ?? []);

    // On the group's loop, so that everything is as of the checkpoint.
    private LogBase? Describe(LogBase snapshot)
    {
        PartitionLog log = Replica.Log;
        Manifest = _partition.Remote.Manifest;

        // Turning tiering off deletes what is not on the disk, which would be all tiered records after a restore.
        LogIndex first = _partition.Settings.IsTiered && Manifest is { Entries.Length: > 0 } tiered
            ? LogIndex.Max(snapshot.LogStartIndex, tiered.LastIndex + 1)
            : snapshot.LogStartIndex;
        bool omitsTiered = first > snapshot.LogStartIndex;
        if (_partition.Settings.IsTiered && snapshot.Segments.IsEmpty && OffsetOf(first, snapshot) is { } offset)
            Evictable = new EvictableRange(_partition.Remote, offset, TermsOf(first, snapshot.Checkpoint.Index));
        if (first > snapshot.Index)
        {
            if (log.TermOf(first - 1) is not { } term)
                return null;
            snapshot = snapshot with
            {
                Index = first - 1,
                Term = term,
                LogStartIndex = first,
                Segments = [],
                Epochs = [],
            };
        }

        Truncations = log.Truncations;
        Outline = new PartitionBackup
        {
            Id = Replica.Id,
            First = snapshot.Index + 1,
            Last = snapshot.Checkpoint.Index,
            LastTerm = snapshot.Checkpoint.Term,
            EndOffset = Replica.HighWatermark,
            OmitsTiered = omitsTiered,
            OpenProducers = [.. OpenProducers()],
        };
        return snapshot;
    }

    // Null if records were deleted beyond the uploaded ones, up to the middle of a segment.
    private Offset? OffsetOf(LogIndex first, LogBase snapshot) =>
        first == snapshot.Index + 1 ? snapshot.NextOffset
        : Manifest is { Entries.Length: > 0 } tiered && snapshot.LogStartOffset <= tiered.End ? tiered.End
        : null;

    private ImmutableArray<(LogIndex First, Term Term)> TermsOf(LogIndex first, LogIndex last)
    {
        List<(LogIndex First, Term Term)> terms = [];
        while (last >= first && Replica.Log.TermOf(last) is { } term)
        {
            terms.Add((LogIndex.Min(last, Replica.Log.FirstIndexOfTermAt(last)), term));
            last = terms[^1].First - 1;
        }

        return [.. terms];
    }
}
