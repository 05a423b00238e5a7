using Broker.Model;
using Broker.Replication;
using Broker.Server.Compaction;
using Broker.Server.Node;
using Broker.Server.Partitions.Remote;
using Broker.Storage;
using Broker.Testing;
using Broker.Tiering.Objects;
using Broker.Tiering.Tests.Backups;

namespace Broker.Tiering.Tests.Restoring;

/// <summary>The background work on a log that has an offset gap.</summary>
[Trait("Tier", "Default")]
public sealed class GapUpkeepTests
{
    [Fact]
    public async Task A_tiered_object_with_a_gap_is_retained_from_its_newest_record()
    {
        using var site = new BackupSite();
        await using TestCluster cluster = await SkippedOffsetTests.RestoreWithGapAsync(site);
        (NodeReplicas replicas, Replica replica) = OrdersOn(cluster);
        var objects = new LogObjects(replica.Log, replicas.Partitions.Find(replica.Id)!, 4 << 20);
        long upload = DateTimeOffset.UtcNow.AddDays(1).ToUnixTimeMilliseconds();
        Offset end = replica.Log.NextOffset;

        RemoteEntry whole = Build(Offset.Zero, end), onlyGap = Build(new Offset(3), end - 2);

        Assert.Equal((end, whole.MaxTimestamp), (whole.Next, whole.RetainedSince));
        Assert.Equal(upload, onlyGap.RetainedSince);

        RemoteEntry Build(Offset from, Offset limit)
        {
            SealedObject built = objects.Build(from, limit, upload)!;
            built.Buffer.Release();
            return built.Entry;
        }
    }

    [Fact]
    public async Task The_key_table_of_a_compaction_has_no_slots_for_a_gap()
    {
        // The lag keeps the broker's own compaction away.
        using var site = new BackupSite();
        await using TestCluster cluster = await SkippedOffsetTests.RestoreWithGapAsync(
            site, ("cleanup.policy", "compact"), ("segment.bytes", "4096"), ("min.compaction.lag.ms", "86400000"));
        (NodeReplicas replicas, Replica replica) = OrdersOn(cluster);
        var logs = new CompactedLogs(replicas.Partitions, replicas.Discards.Gate, TimeProvider.System);
        CompactionNeed need = default;
        await BackupSite.UntilAsync("a checkpoint in the gap", () => Task.FromResult(
            (need = replica.Log.NeedOfCompaction(replica.CommitIndex, long.MaxValue)).DirtyOffsets > int.MaxValue
            && logs.TermsOf(replica.Id) is not null));

        long before = GC.GetAllocatedBytesForCurrentThread();
        logs.TermsOf(replica.Id)!.NewPolicy(need);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1 << 20);
    }

    private static (NodeReplicas, Replica) OrdersOn(TestCluster cluster)
    {
        NodeReplicas replicas = PartitionCutTests.ReplicasOf(cluster);
        return (replicas, replicas.Host.Find(new PartitionId(cluster[1].Node.Cluster!.Image.Topics["orders"].Id, 0))!);
    }
}
