using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Partitions;
using Broker.Storage;

namespace Broker.Server.Compaction;

/// <summary>Which partitions here are compacted, by the configs of their topics.</summary>
internal sealed class CompactedLogs(
    HostedPartitions partitions,
    Func<ClusterImage> image,
    CompactionOptions options,
    TimeSpan producerExpiration,
    TimeProvider time) : ICompactedLogs
{
    public CompactionTerms? TermsOf(PartitionId id)
    {
        // An older broker could neither read what a pass leaves nor fetch it.
        if (image().Level < FeatureLevel.Compaction || partitions.Find(id) is not { } partition)
            return null;
        TopicSettings settings = partition.Settings;
        if (!settings.Compacts || settings.IsRelaxed)
            return null;

        long now = time.GetUtcNow().ToUnixTimeMilliseconds();
        long olderThan = settings.MinCompactionLagMs == 0 ? long.MaxValue : now - settings.MinCompactionLagMs;
        Offset stable = partition.LastStable;
        return new CompactionTerms(
            olderThan, stable, settings.MinCleanableDirtyRatio, need => PolicyFor(partition, need, now))
        {
            OverdueBefore = now - settings.MaxCompactionLagMs,
        };
    }

    private RecordCompaction PolicyFor(Partition partition, CompactionNeed need, long now) => new(
        new KeyTable(KeyTable.BytesFor(need.DirtyOffsets, options.TableBytes)),
        new AbortedRecords(partition.Transactions.AllAborted()),
        now,
        partition.Settings.DeleteRetentionMs,
        now - (long)producerExpiration.TotalMilliseconds,
        options.MaxDecompressedBytes);
}
