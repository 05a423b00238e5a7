using Broker.Model;
using Broker.Replication;
using Broker.Server.Node;
using Broker.Server.Partitions.Remote;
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

    private static (NodeReplicas, Replica) OrdersOn(TestCluster cluster)
    {
        NodeReplicas replicas = PartitionCutTests.ReplicasOf(cluster);
        return (replicas, replicas.Host.Find(new PartitionId(cluster[1].Node.Cluster!.Image.Topics["orders"].Id, 0))!);
    }
}
