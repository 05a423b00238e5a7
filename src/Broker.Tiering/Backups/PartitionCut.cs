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
    private PartitionCut(Replica replica, TimeProvider time) => (Replica, Pin) = (replica, new LogPin(replica, time));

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
        var cut = new PartitionCut(replica, time);
        bool isUnchanged = false;
        try
        {
            cut.Snapshot = await replica.SnapshotAsync(
                IsNeeded, whole => cut.Describe(whole, partition, share), cancellation);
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
            PartitionLog log = replica.Log;
            isUnchanged = previous is not null && previous.Last == applied
                && previous.LastTerm == log.TermOf(previous.Last) && previous.First >= log.SendableIndex
                && (!previous.OmitsTiered || partition.Settings.IsTiered);
            return !isUnchanged;
        }
    }

    public void Dispose() => Pin.Dispose();

    // On the group's loop, so that everything is as of the checkpoint.
    private LogBase? Describe(LogBase snapshot, Partition partition, ShareReplica? share)
    {
        PartitionLog log = Replica.Log;
        Manifest = partition.Remote.Manifest;

        // Turning tiering off deletes what is not on the disk, which would be all tiered records after a restore.
        LogIndex first = partition.Settings.IsTiered && Manifest is { Entries.Length: > 0 } tiered
            ? LogIndex.Max(snapshot.LogStartIndex, tiered.LastIndex + 1)
            : snapshot.LogStartIndex;
        bool omitsTiered = first > snapshot.LogStartIndex;
        if (partition.Settings.IsTiered && snapshot.Segments.IsEmpty && OffsetOf(first, snapshot) is { } offset)
            Evictable = new EvictableRange(partition.Remote, offset, TermsOf(first, snapshot.Checkpoint.Index));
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

        IEnumerable<ProducerId> open =
            partition.Producers.CommittedState().Where(each => each.Value.IsOpen).Select(each => each.Key);
        Truncations = log.Truncations;
        Outline = new PartitionBackup
        {
            Id = Replica.Id,
            First = snapshot.Index + 1,
            Last = snapshot.Checkpoint.Index,
            LastTerm = snapshot.Checkpoint.Term,
            EndOffset = Replica.HighWatermark,
            OmitsTiered = omitsTiered,
            OpenProducers = [.. open.Union(share?.HoldingProducers() ?? [])],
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
