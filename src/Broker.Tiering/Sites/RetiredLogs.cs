using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Storage;
using Broker.Storage.Inspection;
using Broker.Tiering.Backups;
using Broker.Tiering.Verifying;

namespace Broker.Tiering.Sites;

/// <summary>
/// Compares the logs of a retired data directory with the backup, and changes nothing. Whatever cannot be read or
/// compared counts as not found. An outage of the store throws.
/// </summary>
/// <param name="cluster">The directory's.</param>
internal sealed class RetiredLogs(SiteLog log, SiteDirectory directory, ClusterId cluster)
{
    private readonly IFileSystem _files = directory.Files;
    private readonly BackupArchive _archive = new(log.Store);

    private IEnumerable<ReplicaDirectory> Replicas =>
        ReplicaDirectory.Find(_files, directory.Root).Where(each => each.Id is not null);

    /// <param name="end">The takeover that replaced the cluster; null if the site log no longer has it.</param>
    public async Task<Comparison> CompareAsync(Takeover? end, CancellationToken cancellation)
    {
        var result = new Comparison(cluster, directory.Broker);
        if (end is null)
            return result with { Doubt = "the site log no longer has the move that retired it" };
        if (await log.FindPointAsync(end, cancellation) is not { } point)
            return result with { Doubt = $"backup point {end.Restore.Point} is gone" };
        if (point.Cluster != cluster && point.Cluster.Root() == cluster.Root())
            return result with { Doubt = $"a recovery lies between its logs and backup point {point.Number}" };
        if (end.AcceptsLoss)
            result = result with { Doubt = "a failover accepted a loss" };

        ClusterImage image = point.DecodeImage();
        var prefix = new BackedUpPrefix(_files, _archive, point, await _archive.FindDeliveredAsync(cancellation));
        foreach (ReplicaDirectory replica in Replicas.Where(each => NeedsBackup(each.Id!.Value.Topic)))
        {
            // Reading blocks.
            await Task.Yield();
            cancellation.ThrowIfCancellationRequested();
            (long records, bool isCorrupt) = CountFrom(
                replica, await prefix.FindEndAsync(replica, cancellation),
                point.Partitions.GetValueOrDefault(replica.Id!.Value)?.OpenProducers ?? [], end.IsPlanned);
            result = result with
            {
                Records = result.Records + records,
                Partitions = result.Partitions + (records > 0 ? 1 : 0),
                Doubt = isCorrupt ? $"the log of partition {replica.Id} is corrupt" : result.Doubt,
            };
        }

        return result;

        // Coordinators write their own state until they stop. A topic that is being restored gets its records from the
        // backup, and a closed site adds no others.
        bool NeedsBackup(TopicId topic) => !image.DeletedTopics.ContainsKey(topic)
            && image.FindTopic(topic)?.Name is not (InternalTopics.ConsumerOffsets or InternalTopics.TransactionState)
            && !(end.IsPlanned && image.TopicRestores.ContainsKey(topic));
    }

    /// <summary>Describes a missing object whose records these logs may have; null if there is none.</summary>
    public async Task<string?> FindMissingObjectAsync(BackupPoint point, CancellationToken cancellation)
    {
        Dictionary<PartitionId, ReplicaDirectory> own = Replicas.ToDictionary(each => each.Id!.Value);
        NeededObject? missing = null;
        await PresenceCheck.RunAsync(
            _archive, point with { Partitions = point.Partitions.RemoveRange(point.Partitions.Keys.Except(own.Keys)) },
            lost => missing ??= lost.Entry?.Next <= StartOf(own[lost.Partition]) ? null : lost, (_, _) => { },
            () => Task.CompletedTask, cancellation);
        return missing is null ? null : $"backup point {point.Number} lacks objects of partition {missing.Partition}";
    }

    private Offset StartOf(ReplicaDirectory replica)
    {
        using var walk = new LogWalk(_files, replica);
        return walk.TryStep() ? walk.Entry.Offset : walk.NextOffset;
    }

    /// <summary>Counts the records from an offset on, and the earlier ones that the promotion wrongly aborts.</summary>
    /// <param name="open">The producers whose transactions are open in the point.</param>
    /// <param name="isPlanned">No commit was in flight, so a transaction without a marker has not committed.</param>
    private (long Records, bool IsCorrupt) CountFrom(
        ReplicaDirectory replica, Offset end, IReadOnlyList<ProducerId> open, bool isPlanned)
    {
        (long records, bool isCorrupt, bool hasCommit) = Count(end);
        if (open.Count > 0 && (hasCommit || !isPlanned))
            (records, isCorrupt, _) = Count(Offset.Zero);
        return (records, isCorrupt);

        (long Records, bool IsCorrupt, bool HasCommit) Count(Offset from)
        {
            (long count, bool commits) = (0, false);
            Dictionary<ProducerId, long> undecided = [];
            using var walk = new LogWalk(_files, replica, from);
            while (walk.TryStep())
            {
                if (walk.Entry.Kind != EntryKind.Data)
                    continue;
                RecordBatchHeader header = RecordBatchHeader.Read(walk.Entry.Payload.Span);
                (ProducerId producer, bool isBeyond) = (header.ProducerId, walk.NextOffset > end);
                if (header.Attributes.IsControl)
                {
                    undecided.Remove(producer, out long earlier);
                    if (isBeyond && TransactionMarker.Read(walk.Entry.Payload) is { IsCommit: true })
                        (count, commits) = (count + earlier, true);
                }
                else if (isBeyond)
                {
                    count += header.RecordCount;
                }
                else if (header.Attributes.IsTransactional && open.Contains(producer))
                {
                    undecided[producer] = undecided.GetValueOrDefault(producer) + header.RecordCount;
                }
            }

            // The flush mark may be stale, so what seems to be a torn tail may hide records too.
            return (count + (isPlanned ? 0 : undecided.Values.Sum()), walk.Problems.Count > 0, commits);
        }
    }
}
