using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Discarding;
using Broker.Server.Partitions;
using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Compaction;

/// <summary>Derives the compaction parameters of local partitions from their topic configs.</summary>
internal sealed class CompactedLogs(HostedPartitions partitions, DiscardGate gate, TimeProvider time) : ICompactedLogs
{
    public CompactionTerms? TermsOf(PartitionId id)
    {
        if (partitions.Find(id) is not { } partition)
            return null;
        if (gate.RulesOf(id) is not { Settings: { Compacts: true, IsRelaxed: false } settings } rules)
            return null;

        // Another broker has compaction disabled. The broker's own topics would only grow without it.
        if (rules.Broker.Options.Compaction.Interval == TimeSpan.Zero && !GeneratedTopics.IsOfBroker(partition.Topic))
            return null;

        long now = time.ExpiryNow();
        long olderThan = settings.MinCompactionLagMs == 0 ? long.MaxValue : now - settings.MinCompactionLagMs;
        Offset stable = partition.LastStable;
        return new CompactionTerms(
            olderThan, stable, settings.MinCleanableDirtyRatio,
            need => new GatedCompaction(PolicyFor(partition, rules, need, now), id, rules, gate))
        {
            OverdueBefore = now - settings.MaxCompactionLagMs,
            Now = now,
        };
    }

    private RecordCompaction PolicyFor(Partition partition, PartitionRules rules, CompactionNeed need, long now)
    {
        // The delete horizon is stored, so it counts from the latest that the time can be.
        long uncertainty = Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds() - now);
        BrokerOptions options = rules.Broker.Options;
        long tableBytes = options.Compaction.TableBytes / Math.Max(1, options.Threads.Compaction);
        long end = need.DirtyEnd.Value;
        long records = rules.Broker.Image.GapsOf(partition.Id).Distance(end - need.DirtyOffsets, end);
        return new RecordCompaction(
            KeyTable.For(records, tableBytes, HeapPressure.OfProcess),
            AbortedRecords.Of(partition),
            now,
            Math.Min(rules.Settings.DeleteRetentionMs, long.MaxValue - uncertainty) + uncertainty,
            now - (long)options.Topics.ProducerIdExpiration.TotalMilliseconds,
            options.Compaction.MaxDecompressedBytes);
    }
}
